//! The parts of SP1 that a proof spends its time in, compiled once.
//!
//! Rust compiles generic code in the crate that uses it, and nearly all of SP1's prover is generic. This crate is that
//! user: it is optimized and takes minutes to build, and a change of the command line does not build it again. Each
//! function returns a box, because a plain future would be compiled in the caller's crate.

use sp1_core_executor::{ExecutionError, SP1CoreOpts};
use sp1_prover::worker::{SP1LocalNode, SP1LocalNodeBuilder, cpu_worker_builder};
use sp1_sdk::{Elf, ExecutionReport, LightProver, Prover, SP1ProvingKey, SP1PublicValues, SP1Stdin};
use std::pin::Pin;

type Work<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// Starts the prover that runs on this machine's processor.
#[inline(never)]
pub fn start(options: SP1CoreOpts) -> Work<'static, anyhow::Result<SP1LocalNode>> {
    Box::pin(SP1LocalNodeBuilder::from_worker_client_builder(cpu_worker_builder().with_core_opts(options)).build())
}

/// Derives the keys of a program.
#[inline(never)]
pub fn setup(sp1: &LightProver, elf: Elf) -> Work<'_, Result<SP1ProvingKey, <LightProver as Prover>::Error>> {
    Box::pin(sp1.setup(elf))
}

/// Runs a program in SP1's executor, and meters its gas.
#[inline(never)]
pub fn execute(
    sp1: &LightProver,
    elf: Elf,
    input: SP1Stdin,
) -> Work<'_, Result<(SP1PublicValues, ExecutionReport), ExecutionError>> {
    sp1.execute(elf, input).calculate_gas(true).into_future()
}
