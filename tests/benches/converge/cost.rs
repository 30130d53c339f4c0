//! Processor time by program. On a busy machine it varies less than elapsed time.

use std::{collections::BTreeMap, fmt, fs};

use anyhow::{Context, Result};

/// Processor time by program, in seconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cost(BTreeMap<String, f64>);

impl Cost {
    /// The processor time of these processes since their start.
    pub(crate) fn so_far(pids: &[u32]) -> Result<Self> {
        let of = |pid: &u32| {
            let name = fs::read_to_string(format!("/proc/{pid}/comm"))?;
            Ok((name.trim_end().to_owned(), cpu_seconds(*pid)?))
        };
        Ok(Self(pids.iter().map(of).collect::<Result<_>>()?))
    }

    /// The processor time since an earlier measurement of the same processes.
    pub(crate) fn since(&self, earlier: &Self) -> Self {
        let spent = |(name, now): (&String, &f64)| (name.clone(), now - earlier.0.get(name).unwrap_or(&0.0));
        Self(self.0.iter().map(spent).collect())
    }

    /// The sum of all programs, in seconds.
    pub(crate) fn seconds(&self) -> f64 {
        self.0.values().sum()
    }

    /// In milliseconds for each of `objects`, the most expensive program first.
    #[allow(clippy::cast_precision_loss, reason = "counts of a benchmark")]
    pub(crate) fn for_each(&self, objects: usize) -> impl fmt::Display {
        let mut programs: Vec<_> = self.0.iter().collect();
        programs.sort_by(|(_, one), (_, other)| other.total_cmp(one));
        let each = |seconds: f64| seconds * 1000.0 / objects.max(1) as f64;
        let parts: Vec<_> = programs.iter().map(|(name, s)| format!("{name} {:.3}", each(**s))).collect();
        format!("processor time in ms an object: {:.3} ({})", each(self.seconds()), parts.join(", "))
    }
}

/// The processor time of a process so far, in seconds. Unlike [`nsclass_testkit::cpu::time`], it includes threads that have ended.
pub(crate) fn cpu_seconds(pid: u32) -> Result<f64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
    let (_, fields) = stat.rsplit_once(')').context("no end of the name")?;
    let ticks = |n: usize| -> Result<f64> { Ok(fields.split_whitespace().nth(n).context("too short")?.parse()?) };
    // User and system time, in hundredths of a second on every Linux.
    Ok((ticks(11)? + ticks(12)?) / 100.0)
}
