//! Runs a program in SP1's default executor, which translates it to x86-64, and prints the counts and public values as
//! JSON. SP1's prover network uses that executor, and prover-sp1 the portable one. SP1 chooses between them when it is
//! compiled, so this crate is built on its own: `cargo run -p x86 PROGRAM < INPUT`.

use sp1_core_executor::{MinimalExecutor, Program, SupervisorMode};
use std::error::Error;
use std::io::{self, Read};
use std::{any, env, fs};

/// The memory accesses in one piece of the trace, which a prover has the executor record.
const TRACE_SIZE: u64 = 1 << 22;

type Executor = MinimalExecutor<SupervisorMode>;

fn main() -> Result<(), Box<dyn Error>> {
    if !any::type_name::<Executor>().contains("x86_64") {
        return Err("this build has SP1's portable executor; build it on its own, on Linux for x86-64".into());
    }
    let elf = fs::read(env::args_os().nth(1).ok_or("usage: x86 PROGRAM < INPUT")?)?;
    let mut input = Vec::new();
    io::stdin().read_to_end(&mut input)?;
    let mut executor = Executor::tracing(Program::from(&elf)?.into(), TRACE_SIZE);
    executor.with_input(&input);
    while executor.execute_chunk().is_some() {}
    if executor.exit_code() != 0 {
        return Err(format!("the program refused the input with exit code {}", executor.exit_code()).into());
    }
    let public: String = executor.public_values_stream().iter().map(|byte| format!("{byte:02x}")).collect();
    println!(r#"{{"instructions":{},"public_values":"{public}"}}"#, executor.global_clk());
    Ok(())
}
