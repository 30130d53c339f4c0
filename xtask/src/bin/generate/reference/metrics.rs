//! The metrics, read from the source code, because a registry does not list metrics that have no value yet.
//!
//! A test compares the page with the metrics that the processes serve.

use std::{collections::BTreeSet, fs, path::Path};

use anyhow::{Context, Result, ensure};

use super::ROOT;
use crate::{
    markdown::{self, code, table},
    tree::GeneratedFile,
};

pub(crate) fn page() -> Result<GeneratedFile> {
    let mut metrics = BTreeSet::new();
    for dir in ["controller/src", "shared/runtime/src", "webhook/src", "writeback/src"] {
        read(&Path::new(ROOT).join(dir), &mut metrics)?;
    }
    ensure!(metrics.len() > 40, "only {} metrics were found", metrics.len());
    let text = format!(
        "The processes serve them at `/metrics` on port 8080. [Alerts](alerts.md) explains the alerts.\n\n{}",
        table(["metric", "type", "labels", "description"], metrics)
    );
    Ok(markdown::page("metrics.md", "Metrics", &text))
}

fn read(dir: &Path, metrics: &mut BTreeSet<[String; 4]>) -> Result<()> {
    for entry in fs::read_dir(dir).with_context(|| dir.display().to_string())? {
        let path = entry?.path();
        if path.is_dir() {
            read(&path, metrics)?;
        } else {
            metrics.extend(rows(&fs::read_to_string(&path).with_context(|| path.display().to_string())?));
        }
    }
    Ok(())
}

/// A row for each metric that a source file creates. Its name, description and labels must be in one expression.
fn rows(source: &str) -> Vec<[String; 4]> {
    let parts: Vec<&str> = source.split("\"nsclass_").collect();
    parts.windows(2).filter_map(|pair| row(pair[0], pair[1])).collect()
}

/// The metric whose name begins between two pieces of source.
fn row(before: &str, after: &str) -> Option<[String; 4]> {
    let mut strings = after.split('"');
    let (name, comma, description) = (strings.next()?, strings.next()?, strings.next()?);
    let (expression, _) = after.split_once(")?").filter(|_| comma.trim() == ",")?;
    let labels = expression.split_once("&[").map_or("", |(_, labels)| labels);
    let mut labels: Vec<_> = labels.split('"').skip(1).step_by(2).map(code).collect();
    labels.sort();
    let kind = if before.trim_end().ends_with("HistogramOpts::new(") {
        "histogram"
    } else if name.ends_with("_total") {
        "counter"
    } else {
        "gauge"
    };
    Some([code(&format!("nsclass_{name}")), kind.to_owned(), labels.join(", "), description.to_owned()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_found_with_their_type_labels_and_description() {
        let source = "a: IntGauge::new(\"nsclass_a\", \"A.\")?,\nb: IntCounterVec::new(\n  Opts::new(\"nsclass_b_total\", \"B.\"),\n  \
                      &[\"x\", \"y\"],\n)?,\nHistogramOpts::new(\"nsclass_c\", \"C.\").buckets(f()?)";
        let expected = [
            ["`nsclass_a`", "gauge", "", "A."],
            ["`nsclass_b_total`", "counter", "`x`, `y`", "B."],
            ["`nsclass_c`", "histogram", "", "C."],
        ];
        assert_eq!(rows(source), expected.map(|row| row.map(str::to_owned)));
    }
}
