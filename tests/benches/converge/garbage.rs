//! Lets a measurement begin at a given point between two garbage collections of the API server.
//!
//! With thousands of namespaces, a collection takes three seconds on two cores and slows down all requests meanwhile, and the next one
//! follows after seven seconds. A window of ten seconds would have one or two of them by chance, which changes its rate by a tenth. So
//! each of several windows begins at another point, and the control's at the same points.

use anyhow::{Context, Result};
use http::Request;
use kube::Client;
use nsclass_testkit::{ControlPlane, series_value};

/// Collects the garbage, and then creates a `part` of what leads to the next collection.
pub(crate) async fn begin_at(cp: &ControlPlane, part: f64) -> Result<()> {
    let client = cp.admin();
    // The parameter `debug` selects text.
    get(&client, "/debug/pprof/heap?gc=1&debug=1").await?;
    let (empty, full) = heap(&client).await?;
    while heap(&client).await?.0 < empty + part * (full - empty) {
        get(&client, "/api/v1/configmaps?resourceVersion=0").await?;
    }
    Ok(())
}

/// The size of the heap, and the size at which the next collection begins.
async fn heap(client: &Client) -> Result<(f64, f64)> {
    let metrics = get(client, "/metrics").await?;
    let value = |name: &str| series_value(&metrics, name)?.with_context(|| format!("no series {name}"));
    Ok((value("go_memstats_heap_alloc_bytes")?, value("go_memstats_next_gc_bytes")?))
}

async fn get(client: &Client, path: &str) -> Result<String> {
    Ok(client.request_text(Request::get(path).body(Vec::new())?).await?)
}
