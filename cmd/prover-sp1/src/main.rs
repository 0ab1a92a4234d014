//! Proves Holdfast's program with the SP1 zkVM. README.md is the manual.
//!
//! Standard output carries the result and nothing else, as `holdfast prove-worker --exec` demands. A proof is begun
//! only after SP1's executor has run the batch to the statement that the job wants.

mod memory;
mod network;
mod progress;

use anyhow::{Context, Result, anyhow, ensure};
use bincode::Options as _;
use clap::{Parser, ValueEnum};
use progress::Progress;
use sp1_core_executor::{SP1CoreOpts, SyscallCode};
use sp1_sdk::{
    Elf, ExecutionReport, HashableKey, LightProver, ProveRequest, Prover, ProvingKey, SP1ProofMode,
    SP1ProofWithPublicValues, SP1ProvingKey, SP1PublicValues, SP1Stdin,
};
use std::io::{Read, Write};
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// Proves Holdfast's program with the SP1 zkVM. Reads a batch's input, or the proof to verify, from standard input.
#[derive(Parser)]
#[command(version)]
struct Args {
    mode: Mode,
    /// The program, as `holdfast bench prove --out` writes it
    #[arg(long, value_name = "FILE")]
    elf: PathBuf,
    /// Prove small shards, one at a time, and end if the process takes more memory than this [default: SP1's settings]
    #[arg(long, value_name = "GiB", value_parser = clap::value_parser!(u64).range(memory::LEAST_GIB..=1024))]
    memory: Option<u64>,
    /// The most that one proof may cost on SP1's prover network (SP1_PROVER=network)
    #[arg(long, value_name = "PROVE")]
    max_cost: Option<f64>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Mode {
    /// Print the program's key
    Key,
    /// Run the batch in SP1's executor, and print its counts and public values as JSON
    Execute,
    /// Write a proof of each shard of the run
    Core,
    /// Write one proof of constant size
    Compressed,
    /// Write the proof that replicas and L1 verify
    Groth16,
    /// Verify a core or compressed proof, and print its public values
    Verify,
}

fn main() -> ExitCode {
    let args = Args::parse();
    // SAFETY: no other thread runs yet.
    let options = unsafe { memory::options(args.memory) };
    let progress = Progress::start(args.memory);
    let done = tokio::runtime::Runtime::new().context("start the threads").and_then(|runtime| {
        let output = runtime.block_on(Box::pin(run(&args, options, &progress)));
        runtime.shutdown_background();
        let mut stdout = io::stdout();
        stdout.write_all(&output?).and_then(|()| stdout.flush()).context("write the result")
    });
    match done {
        Ok(()) => {
            progress.stage("done");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("prover-sp1: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the bytes for standard output.
async fn run(args: &Args, options: SP1CoreOpts, progress: &Progress) -> Result<Vec<u8>> {
    wanted("HOLDFAST_SYSTEM", "proof system", "sp1")?;
    let network = if args.mode == Mode::Groth16 { groth16_route(args.max_cost)? } else { None };
    let elf = Elf::from(fs::read(&args.elf).with_context(|| format!("read {}", args.elf.display()))?);
    let sp1 = LightProver::new_with_opts(options.clone()).await;
    let mode = match args.mode {
        Mode::Key => return Ok(line(key(&sp1, elf, progress).await?.verifying_key().bytes32())),
        Mode::Verify => {
            let proof = decode(&read_stdin()?)?;
            verify(&sp1, &key(&sp1, elf, progress).await?, &proof, progress)?;
            return Ok(line(hex::encode(proof.public_values)));
        }
        Mode::Execute => {
            let (public, report) = execute(&sp1, elf, SP1Stdin::from(&read_stdin()?), progress).await?;
            return Ok(line(describe(&public, &report)));
        }
        Mode::Core => SP1ProofMode::Core,
        Mode::Compressed => SP1ProofMode::Compressed,
        Mode::Groth16 => SP1ProofMode::Groth16,
    };
    let input = SP1Stdin::from(&read_stdin()?);
    let (_, report) = execute(&sp1, elf.clone(), input.clone(), progress).await?;
    let key = key(&sp1, elf, progress).await?;
    let proof = match network {
        Some(network) => network.prove(&key, input, &report, progress).await?,
        None => {
            progress.stage("starting the prover");
            let prover = engine::start(options).await;
            progress.stage("proving");
            prover.prove(&key, input).mode(mode).await.context("prove the batch")?
        }
    };
    if args.mode == Mode::Groth16 {
        return Ok(proof.bytes()); // the leader verifies it
    }
    verify(&sp1, &key, &proof, progress)?;
    bincode::serialize(&proof).context("encode the proof")
}

/// Returns the prover network if SP1's setting selects it. Without the network, it checks that this machine can make the
/// last step of a Groth16 proof, which SP1 would find out only after all other steps.
fn groth16_route(max_cost: Option<f64>) -> Result<Option<network::Network>> {
    let route = env::var("SP1_PROVER").unwrap_or_else(|_| "cpu".into());
    if route == "network" {
        return network::Network::from_env(max_cost).map(Some);
    }
    ensure!(route == "cpu", "SP1_PROVER is {route:?}; must be cpu or network");
    ensure!(
        cfg!(feature = "native-gnark") || Command::new("docker").arg("info").output().is_ok_and(|o| o.status.success()),
        "a Groth16 proof needs Docker, and `docker info` fails; start Docker, or set SP1_PROVER=network, or build with \
         `make prover PROVER_FEATURES=native-gnark`"
    );
    Ok(None)
}

/// Compares a value with the one that the worker's job names in the environment. Without a job every value passes.
fn wanted(variable: &str, what: &str, value: &str) -> Result<()> {
    if let Ok(want) = env::var(variable) {
        ensure!(want == value, "the {what} is {value}, but the job wants {want} ({variable})");
    }
    Ok(())
}

async fn key(sp1: &LightProver, elf: Elf, progress: &Progress) -> Result<SP1ProvingKey> {
    progress.stage("deriving the program's key");
    let key = engine::setup(sp1, elf).await.context("derive the program's key")?;
    wanted("HOLDFAST_PROGRAM", "program's key", key.verifying_key().bytes32().trim_start_matches("0x"))?;
    Ok(key)
}

async fn execute(
    sp1: &LightProver,
    elf: Elf,
    input: SP1Stdin,
    progress: &Progress,
) -> Result<(SP1PublicValues, ExecutionReport)> {
    progress.stage("executing");
    let (public, report) = engine::execute(sp1, elf, input).await.context("execute the batch")?;
    ensure!(report.exit_code == 0, "the program refused the input with exit code {}", report.exit_code);
    wanted("HOLDFAST_PUBLIC_VALUES", "journal", &hex::encode(&public))?;
    let (instructions, gas) = (report.total_instruction_count(), report.gas().unwrap_or_default());
    progress.stage(&format!("the batch takes {instructions} instructions and {gas} units of prover gas"));
    Ok((public, report))
}

fn describe(public: &SP1PublicValues, report: &ExecutionReport) -> String {
    let calls = &report.syscall_counts;
    serde_json::json!({
        "instructions": report.total_instruction_count(),
        "sha256_calls": calls[SyscallCode::SHA_EXTEND] + calls[SyscallCode::SHA_COMPRESS],
        "prover_gas": report.gas(),
        "public_values": hex::encode(public),
    })
    .to_string()
}

/// Reads a proof in the format of SP1's SDK. No length in it may exceed the file, and no byte may follow it.
fn decode(bytes: &[u8]) -> Result<SP1ProofWithPublicValues> {
    let format = bincode::options().with_fixint_encoding().with_limit(bytes.len() as u64);
    let proof: SP1ProofWithPublicValues = format.deserialize(bytes).context("standard input is no proof of SP1")?;
    ensure!(
        matches!(proof.proof, sp1_sdk::SP1Proof::Core(_) | sp1_sdk::SP1Proof::Compressed(_)),
        "the proof is neither core nor compressed; `holdfast proof verify` checks Groth16 proofs"
    );
    Ok(proof)
}

fn verify(sp1: &LightProver, key: &SP1ProvingKey, proof: &SP1ProofWithPublicValues, progress: &Progress) -> Result<()> {
    progress.stage("verifying");
    sp1.verify(proof, key.verifying_key(), None).map_err(|error| anyhow!("the proof does not hold: {error}"))?;
    wanted("HOLDFAST_PUBLIC_VALUES", "journal", &hex::encode(&proof.public_values))
}

fn read_stdin() -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes).context("read standard input")?;
    Ok(bytes)
}

fn line(text: String) -> Vec<u8> {
    (text + "\n").into_bytes()
}
