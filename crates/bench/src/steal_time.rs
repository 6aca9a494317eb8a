//! Measures steal time: processor time that the host of a virtual machine took away. A virtual
//! machine that has used up its share is paused for the rest of a 100 ms period, which delays every
//! message.

/// Ticks of all processors since the machine started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CpuTicks {
    all: u64,
    stolen: u64,
}

impl CpuTicks {
    /// The current values; `None` if the system does not report them.
    pub(super) fn now() -> Option<Self> {
        Self::of(&std::fs::read_to_string("/proc/stat").ok()?)
    }

    /// Parses the first line: user, nice, system, idle, iowait, irq, softirq, steal (proc_stat(5)).
    fn of(stat: &str) -> Option<Self> {
        let line = stat.lines().next()?.strip_prefix("cpu ")?;
        let ticks = line.split_whitespace().take(8).map(str::parse);
        let ticks: Vec<u64> = ticks.collect::<Result<_, _>>().ok()?;
        Some(Self { all: ticks.iter().sum(), stolen: *ticks.get(7)? })
    }

    /// Steal time since `before`, as a percentage of all processor time.
    pub(super) fn stolen_since(self, before: Self) -> f64 {
        let all = self.all.saturating_sub(before.all);
        let stolen = self.stolen.saturating_sub(before.stolen);
        100.0 * stolen as f64 / all.max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steal_time_is_the_eighth_field() {
        let before = CpuTicks::of("cpu  10 0 10 70 0 5 5 0 0 0\ncpu0 1 2 3\n").unwrap();
        let after = CpuTicks::of("cpu  40 0 20 120 0 5 5 10 7 0\n").unwrap();
        assert_eq!(after.stolen_since(before), 10.0);
        assert_eq!(after.stolen_since(after), 0.0);
        for other in ["", "cpu  1 2 3", "cpu  a b c d e f g h", "intr 1 2 3 4 5 6 7 8"] {
            assert_eq!(CpuTicks::of(other), None, "{other:?}");
        }
    }
}
