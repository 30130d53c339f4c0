//! A short soak test; `cargo soak` runs longer ones.

use std::time::Duration;

use anyhow::Result;
use nsclass_testkit::size;
use nsclass_tests::soak::Soak;

#[tokio::test]
async fn fault01_after_random_events_and_kills_the_cluster_matches_the_model() -> Result<()> {
    let soak = Soak {
        span: Duration::from_secs(size(24, 60)),
        namespaces: 40,
        pause: Duration::from_millis(100),
        kills: 4,
        // The seed of the property tests, which CI sets.
        seed: std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?,
    };
    let played = soak.run().await?;
    eprintln!("soak: {played}");
    Ok(())
}
