//! Fits SP1 into a small machine. A prover's memory grows with the size of a shard and with the number of shards under
//! way, and SP1's own settings are for large servers.

use sp1_core_executor::SP1CoreOpts;
use std::{env, fs};

/// SP1 holds the keys of its recursion from its start on, whatever it proves.
pub const FIXED_GIB: u64 = 7;

/// The smallest limit. Below it, the tables that every shard has leave too little room for instructions.
pub const LEAST_GIB: u64 = FIXED_GIB + 2;

/// The cells of a shard's tables, for each GiB of the limit above the fixed part. A cell takes about 110 bytes.
const CELLS_PER_GIB: u64 = 7_000_000;

/// The memory accesses that the executor records in one piece, for each GiB of the limit. Each takes 16 bytes.
const ACCESSES_PER_GIB: u64 = 1 << 22;

/// SP1's settings for the length of its queues and the number of its workers, which only the environment can set.
const WORKERS: [&str; 12] = [
    "NUM_CORE_WORKERS",
    "CORE_BUFFER_SIZE",
    "NUM_SPLICING_WORKERS",
    "SPLICING_BUFFER_SIZE",
    "NUM_PREPARE_REDUCE_WORKERS",
    "PREPARE_REDUCE_BUFFER_SIZE",
    "NUM_RECURSION_EXECUTOR_WORKERS",
    "RECURSION_EXECUTOR_BUFFER_SIZE",
    "NUM_RECURSION_PROVER_WORKERS",
    "RECURSION_PROVER_BUFFER_SIZE",
    "NUMBER_OF_GAS_EXECUTORS",
    "NORMALIZE_PROGRAM_CACHE_SIZE",
];

/// Returns SP1's options for a limit in GiB, and sets each of its worker counts to 1 unless the operator has set it.
///
/// # Safety
///
/// It changes the environment, so no other thread may run.
pub unsafe fn options(limit: Option<u64>) -> SP1CoreOpts {
    let mut options = SP1CoreOpts::default();
    let Some(gib) = limit else { return options };
    for name in WORKERS.map(|name| format!("SP1_WORKER_{name}")) {
        if env::var_os(&name).is_none() {
            // SAFETY: the caller runs no other thread.
            unsafe { env::set_var(name, "1") };
        }
    }
    let cells = &mut options.sharding_threshold.element_threshold;
    *cells = ((gib - FIXED_GIB) * CELLS_PER_GIB).min(*cells);
    for accesses in [&mut options.minimal_trace_chunk_threshold, &mut options.gas_trace_chunk_threshold] {
        *accesses = (gib * ACCESSES_PER_GIB).min(*accesses);
    }
    options
}

/// Returns the most memory that the process has held so far, in GiB. Only Linux tells it.
pub fn peak_gib() -> Option<f64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?.trim().strip_suffix(" kB")?;
    Some(kib.parse::<f64>().ok()? / f64::from(1 << 20))
}
