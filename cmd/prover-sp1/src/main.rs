//! Proves Holdfast's program with the SP1 zkVM. README.md is the manual.
//!
//! Standard output carries the result and nothing else, as `holdfast proof worker --exec` demands. A proof is begun
//! only after SP1's executor has run the input to the statement that the job wants.

mod groth16;
mod memory;
mod network;
mod progress;
mod requests;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bincode::Options as _;
use clap::{Parser, ValueEnum};
use progress::Progress;
use sp1_core_executor::{SP1CoreOpts, SyscallCode};
use sp1_prover::verify::SP1Verifier;
use sp1_prover::worker::SP1LocalNode;
use sp1_prover_types::network_base_types::ProofMode;
use sp1_sdk::{
    Elf, ExecutionReport, HashableKey, LightProver, ProveRequest, Prover, ProverClient, ProvingKey, SP1Context,
    SP1ProofWithPublicValues, SP1ProvingKey, SP1PublicValues, SP1Stdin,
};
use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// Tells the worker that the failure is not the job's: EX_TEMPFAIL of sysexits.h.
const EXIT_UNAVAILABLE: u8 = 75;

/// Proves Holdfast's program with the SP1 zkVM. Reads the input of a batch or range, or an earlier mode's result, from
/// standard input.
#[derive(Parser)]
#[command(version)]
struct Args {
    mode: Mode,
    /// The program, as `holdfast debug bench prove --out` writes it
    #[arg(long, value_name = "FILE")]
    elf: PathBuf,
    /// Prove small shards, one at a time, and end if the process takes more memory than this [default: SP1's settings]
    #[arg(long, value_name = "GiB", value_parser = clap::value_parser!(u64).range(memory::LEAST_GIB..=1024))]
    memory: Option<u64>,
    /// The most that one proof may cost on SP1's prover network (SP1_PROVER=network)
    #[arg(long, value_name = "PROVE")]
    max_cost: Option<f64>,
    /// Where the ids of requests to the prover network are kept [default: ~/.sp1/holdfast-requests]
    #[arg(long, value_name = "DIR")]
    requests: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Mode {
    /// Print the program's key
    Key,
    /// Run the input in SP1's executor, and print its counts and public values as JSON
    Execute,
    /// Write a proof of each shard of the run
    Core,
    /// Write one proof of constant size
    Compressed,
    /// Write the proof that replicas and L1 verify
    Groth16,
    /// Verify a core or compressed proof, and print its public values
    Verify,
    /// Turn a compressed proof into a wrap proof, which SP1's Groth16 circuit verifies
    Wrap,
    /// Print that circuit's constraints for the shape of a wrap proof, as JSON
    Circuit,
    /// Turn a wrap proof into that circuit's witness, as JSON
    Witness,
    /// Turn a witness into the proof that replicas and L1 verify
    Finish,
}

/// Who makes a proof.
enum Route {
    Cpu,
    Cuda,
    Network(Box<network::Network>),
}

fn main() -> ExitCode {
    let args = Args::parse();
    // SAFETY: no other thread runs yet.
    let options = unsafe { memory::options(args.memory) };
    let progress = Progress::start(args.memory);
    let done = take_stdout().context("reserve standard output").and_then(|mut stdout| {
        let runtime = tokio::runtime::Runtime::new().context("start the threads")?;
        let output = runtime.block_on(Box::pin(run(&args, options, &progress)));
        runtime.shutdown_background();
        stdout.write_all(&output?).context("write the result")
    });
    match done {
        Ok(()) => {
            progress.stage("done");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("prover-sp1: {error:#}");
            if error.is::<network::Unavailable>() { ExitCode::from(EXIT_UNAVAILABLE) } else { ExitCode::FAILURE }
        }
    }
}

/// Returns standard output, and points its descriptor at standard error. SP1's Go library and its child processes log to
/// that descriptor, and would corrupt the result.
fn take_stdout() -> io::Result<File> {
    let result = io::stdout().as_fd().try_clone_to_owned()?;
    // SAFETY: both descriptors stay open for the life of the process.
    if unsafe { libc::dup2(libc::STDERR_FILENO, libc::STDOUT_FILENO) } < 0 {
        return Err(io::Error::last_os_error());
    }
    Ok(result.into())
}

/// Returns the bytes for standard output.
async fn run(args: &Args, options: SP1CoreOpts, progress: &Progress) -> Result<Vec<u8>> {
    wanted("HOLDFAST_SYSTEM", "proof system", "sp1")?;
    let load = async || Program::load(args, options.clone(), *progress).await;
    match args.mode {
        Mode::Key => Ok(line(load().await?.key().await?.verifying_key().bytes32())),
        Mode::Execute => {
            let (public, report) = load().await?.execute(SP1Stdin::from(&read_stdin()?)).await?;
            Ok(line(describe(&public, &report)))
        }
        Mode::Core | Mode::Compressed => {
            let mode = if args.mode == Mode::Core { ProofMode::Core } else { ProofMode::Compressed };
            let program = load().await?;
            let (key, proof) = program.prove(Route::Cpu, mode).await?;
            program.verify(&key, &proof)?;
            bincode::serialize(&proof).context("encode the proof")
        }
        Mode::Groth16 => {
            let route = groth16_route(args, progress).await?;
            Ok(load().await?.prove(route, ProofMode::Groth16).await?.1.bytes()) // the leader verifies it
        }
        Mode::Verify => {
            let (program, proof) = (load().await?, decode(&read_stdin()?)?);
            program.verify(&program.key().await?, &proof)?;
            Ok(line(hex::encode(proof.public_values)))
        }
        Mode::Wrap => load().await?.wrap(decode(&read_stdin()?)?).await,
        Mode::Circuit => groth16::circuit(&read_stdin()?, progress),
        Mode::Witness => groth16::witness(&read_stdin()?, progress),
        Mode::Finish => groth16::finish(&read_stdin()?, args.memory, progress).await,
    }
}

/// Returns the route that SP1's setting selects. For this machine it checks that the last step of a Groth16 proof can
/// be made, which SP1 would find out only after all other steps.
async fn groth16_route(args: &Args, progress: &Progress) -> Result<Route> {
    match env::var("SP1_PROVER").unwrap_or_else(|_| "cpu".into()).as_str() {
        "cpu" => {
            groth16::check_gnark(args.memory, memory::FIXED_GIB, progress)?;
            groth16::install_circuit(progress).await?;
            Ok(Route::Cpu)
        }
        "cuda" => {
            ensure!(succeeds(&mut Command::new("nvidia-smi")), "SP1_PROVER=cuda needs a GPU, and `nvidia-smi` fails");
            groth16::install_circuit(progress).await?;
            Ok(Route::Cuda)
        }
        route @ ("network" | "reserved") => {
            let network = network::Network::from_env(route == "reserved", args.max_cost, args.requests.clone())?;
            Ok(Route::Network(Box::new(network)))
        }
        route => bail!("SP1_PROVER is {route:?}; must be cpu or network, or cuda, or reserved"),
    }
}

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

/// Holdfast's program in SP1.
struct Program {
    sp1: LightProver,
    elf: Elf,
    options: SP1CoreOpts,
    progress: Progress,
}

impl Program {
    async fn load(args: &Args, options: SP1CoreOpts, progress: Progress) -> Result<Self> {
        let elf = Elf::from(fs::read(&args.elf).with_context(|| format!("read {}", args.elf.display()))?);
        Ok(Self { sp1: LightProver::new_with_opts(options.clone()).await, elf, options, progress })
    }

    async fn key(&self) -> Result<SP1ProvingKey> {
        self.progress.stage("deriving the program's key");
        let key = engine::setup(&self.sp1, self.elf.clone()).await.context("derive the program's key")?;
        wanted("HOLDFAST_PROGRAM", "program's key", key.verifying_key().bytes32().trim_start_matches("0x"))?;
        Ok(key)
    }

    async fn execute(&self, input: SP1Stdin) -> Result<(SP1PublicValues, ExecutionReport)> {
        self.progress.stage("executing");
        let (public, report) =
            engine::execute(&self.sp1, self.elf.clone(), input).await.context("execute the input")?;
        ensure!(report.exit_code == 0, "the program refused the input with exit code {}", report.exit_code);
        wanted("HOLDFAST_PUBLIC_VALUES", "journal", &hex::encode(&public))?;
        let (instructions, gas) = (report.total_instruction_count(), report.gas().unwrap_or_default());
        self.progress.stage(&format!("the input takes {instructions} instructions and {gas} units of prover gas"));
        Ok((public, report))
    }

    async fn start(&self) -> Result<SP1LocalNode> {
        self.progress.stage("starting the prover");
        let node = engine::start(self.options.clone()).await.context("start the prover")?;
        self.progress.stage("proving");
        Ok(node)
    }

    /// Proves the run on standard input. The program reads a batch or a range alike, as one hint.
    async fn prove(&self, route: Route, mode: ProofMode) -> Result<(SP1ProvingKey, SP1ProofWithPublicValues)> {
        let input = SP1Stdin::from(&read_stdin()?);
        let (public, report) = self.execute(input.clone()).await?;
        let key = self.key().await?;
        let proof = match route {
            Route::Network(network) => network.prove(&key, input, &public, &report, &self.progress).await?,
            Route::Cpu => {
                let node = self.start().await?;
                node.prove_with_mode(&self.elf, input, SP1Context::default(), mode).await.context("prove")?.into()
            }
            Route::Cuda => {
                self.progress.stage("proving on the GPU");
                let gpu = ProverClient::builder().cuda().build().await;
                let loaded = gpu.setup(self.elf.clone()).await.context("load the program on the GPU")?;
                gpu.prove(&loaded, input).groth16().await.context("prove on the GPU")?
            }
        };
        Ok((key, proof))
    }

    fn verify(&self, key: &SP1ProvingKey, proof: &SP1ProofWithPublicValues) -> Result<()> {
        self.progress.stage("verifying");
        let verdict = self.sp1.verify(proof, key.verifying_key(), None);
        verdict.map_err(|error| anyhow!("the proof does not hold: {error}"))?;
        wanted("HOLDFAST_PUBLIC_VALUES", "journal", &hex::encode(&proof.public_values))?;
        self.progress.stage("SP1's verifier accepts the proof");
        Ok(())
    }

    async fn wrap(&self, compressed: SP1ProofWithPublicValues) -> Result<Vec<u8>> {
        ensure!(matches!(compressed.proof, sp1_sdk::SP1Proof::Compressed(_)), "only a compressed proof can be wrapped");
        let key = self.key().await?;
        self.verify(&key, &compressed)?;
        let wrapped = self.start().await?.shrink_wrap(&compressed.proof).await.context("wrap the proof")?;
        self.progress.stage("verifying the wrap proof");
        SP1Verifier::new(self.sp1.inner().recursion_vks())
            .verify_wrap_bn254(&wrapped, key.verifying_key())
            .map_err(|error| anyhow!("the wrap proof does not hold: {error}"))?;
        self.progress.stage("SP1's verifier accepts the wrap proof");
        bincode::serialize(&wrapped).context("encode the wrap proof")
    }
}

/// Compares a value with the one that the worker's job names in the environment. Without a job every value passes.
fn wanted(variable: &str, what: &str, value: &str) -> Result<()> {
    if let Ok(want) = env::var(variable) {
        ensure!(want == value, "the {what} is {value}, but the job wants {want} ({variable})");
    }
    Ok(())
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

/// The format of SP1's files. No length in a file may exceed it, and no byte may follow its content.
fn file_format(bytes: &[u8]) -> impl bincode::Options {
    bincode::options().with_fixint_encoding().with_limit(bytes.len() as u64)
}

/// Reads a proof as SP1's SDK saves it.
fn decode(bytes: &[u8]) -> Result<SP1ProofWithPublicValues> {
    let proof: SP1ProofWithPublicValues =
        file_format(bytes).deserialize(bytes).context("standard input is no proof of SP1")?;
    ensure!(
        matches!(proof.proof, sp1_sdk::SP1Proof::Core(_) | sp1_sdk::SP1Proof::Compressed(_)),
        "the proof is neither core nor compressed; `holdfast proof verify` checks Groth16 proofs"
    );
    Ok(proof)
}

fn read_stdin() -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes).context("read standard input")?;
    Ok(bytes)
}

fn line(text: String) -> Vec<u8> {
    (text + "\n").into_bytes()
}
