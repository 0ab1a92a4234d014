//! The last step of a Groth16 proof. gnark makes it from a wrap proof, with SP1's circuit and proving key.

use crate::progress::Progress;
use anyhow::{Context, Result, ensure};
use bincode::Options as _;
use sp1_hypercube::{SP1PcsProofOuter, SP1WrapProof};
use sp1_primitives::SP1OuterGlobalContext;
use sp1_prover::build::{build_constraints_and_witness, groth16_circuit_artifacts_dir, try_install_circuit_artifacts};
use sp1_prover::verify::WRAP_VK_BYTES;
use sp1_recursion_gnark_ffi::{GnarkWitness, Groth16Bn254Prover, ffi::prove_groth16_bn254};
use std::io::Write;
use std::process::Command;
use std::{env, fs};

/// What gnark takes for SP1's circuit, as others have measured it.
const GNARK_GIB: u64 = 18;

fn decode(bytes: &[u8]) -> Result<SP1WrapProof<SP1OuterGlobalContext, SP1PcsProofOuter>> {
    // Every wrap proof begins with the same key. SP1's decoder panics on some other data.
    ensure!(bytes.starts_with(WRAP_VK_BYTES), "standard input is no wrap proof of this version of SP1");
    crate::file_format(bytes).deserialize(bytes).context("standard input is no wrap proof")
}

/// Returns the circuit that verifies wrap proofs. SP1's published keys are for that of its template proof.
pub fn circuit(wrapped: &[u8], progress: &Progress) -> Result<Vec<u8>> {
    let wrapped = decode(wrapped)?;
    progress.stage("building the circuit");
    let (constraints, _) = build_constraints_and_witness(&wrapped.vk, &wrapped.proof)?;
    serde_json::to_vec(&constraints).context("encode the circuit")
}

/// Returns the circuit's public and private inputs for a wrap proof.
pub fn witness(wrapped: &[u8], progress: &Progress) -> Result<Vec<u8>> {
    let wrapped = decode(wrapped)?;
    progress.stage("building the witness");
    let (_, witness) = build_constraints_and_witness(&wrapped.vk, &wrapped.proof)?;
    serde_json::to_vec(&GnarkWitness::new(witness)).context("encode the witness")
}

/// Returns the Groth16 proof of a witness, as replicas and L1 take it.
pub async fn finish(witness: &[u8], limit: Option<u64>, progress: &Progress) -> Result<Vec<u8>> {
    serde_json::from_slice::<GnarkWitness>(witness).context("standard input is no witness")?;
    check_gnark(limit, 0, progress)?;
    install_circuit(progress).await?;
    let dir = fs::canonicalize(groth16_circuit_artifacts_dir()?).context("find SP1's circuit files")?;
    let mut file = tempfile::NamedTempFile::new().context("create a file for the witness")?;
    file.write_all(witness).context("write the witness")?;
    progress.stage("proving with gnark");
    let proof = prove_groth16_bn254(&dir.to_string_lossy(), &file.path().to_string_lossy());
    let selector = &Groth16Bn254Prover::get_vkey_hash(&dir)[..4];
    Ok([selector, &hex::decode(proof.encoded_proof).context("read gnark's proof")?].concat())
}

/// Checks that gnark can run here, next to the memory in GiB that the process will hold by then.
pub fn check_gnark(limit: Option<u64>, held: u64, progress: &Progress) -> Result<()> {
    if cfg!(feature = "native-gnark") {
        let need = held + GNARK_GIB;
        ensure!(limit.is_none_or(|gib| gib >= need), "the last step needs {need} GiB of memory; raise --memory");
        return Ok(());
    }
    ensure!(
        crate::succeeds(Command::new("docker").arg("info")),
        "a Groth16 proof needs Docker, and `docker info` fails; start Docker, or set SP1_PROVER=network, or build with \
         `make prover PROVER_FEATURES=native-gnark`"
    );
    if limit.is_some() {
        progress.stage(&format!("the last step takes {GNARK_GIB} GiB in Docker, which --memory does not limit"));
    }
    Ok(())
}

/// Downloads SP1's circuit files unless they are there. In its development mode SP1 makes its own.
pub async fn install_circuit(progress: &Progress) -> Result<()> {
    if env::var("SP1_CIRCUIT_MODE").is_ok_and(|mode| mode == "dev") {
        return Ok(());
    }
    let dir = groth16_circuit_artifacts_dir()?;
    progress.stage(&format!("looking for SP1's circuit files in {}; they are a download of 6 GB", dir.display()));
    try_install_circuit_artifacts("groth16").await.context("install SP1's circuit files").map(drop)
}
