//! Tells the operator on standard error what the prover does, and ends a process that exceeds its memory limit.

use crate::memory;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{io, process, thread};
use tracing::{Subscriber, span::Id};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};
use tracing_subscriber::{EnvFilter, filter::filter_fn, fmt, util::SubscriberInitExt};

/// The span of SP1's log in which it proves one shard, of the run or of the recursion.
const SHARD_SPAN: &str = "prove shard with data";

const MEMORY_CHECK_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy)]
pub struct Progress {
    began: Instant,
}

impl Progress {
    /// Starts SP1's log, which RUST_LOG selects, and the watch over a memory limit in GiB.
    pub fn start(limit: Option<u64>) -> Self {
        let progress = Self { began: Instant::now() };
        let level = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("warn,sp1_sdk::network=info"));
        let log = fmt::layer().with_writer(io::stderr).with_ansi(io::stderr().is_terminal()).with_filter(level);
        let shards = Shards { progress, proved: AtomicU64::new(0) }.with_filter(filter_fn(|m| m.name() == SHARD_SPAN));
        tracing_subscriber::registry().with(log).with(shards).init();
        if let Some(gib) = limit {
            thread::spawn(move || watch(gib));
        }
        progress
    }

    /// Prints a line with the time since the start and the peak of memory.
    pub fn stage(&self, text: &str) {
        let memory = memory::peak_gib().map(|gib| format!(", {gib:.1} GiB")).unwrap_or_default();
        eprintln!("prover-sp1: {} s{memory}: {text}", self.began.elapsed().as_secs());
    }
}

/// Ends the process at its limit. Otherwise the kernel would choose a process to end, perhaps a replica.
fn watch(limit: u64) {
    while let Some(peak) = memory::peak_gib() {
        if peak > limit as f64 {
            eprintln!("prover-sp1: the prover needs more than {limit} GiB of memory; raise --memory");
            process::exit(1);
        }
        thread::sleep(MEMORY_CHECK_INTERVAL);
    }
}

/// Counts the shards that are proved.
struct Shards {
    progress: Progress,
    proved: AtomicU64,
}

impl<S: Subscriber> Layer<S> for Shards {
    fn on_close(&self, _: Id, _: Context<'_, S>) {
        self.progress.stage(&format!("proved shard {}", self.proved.fetch_add(1, Ordering::Relaxed) + 1));
    }
}
