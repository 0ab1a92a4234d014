//! Keeps the id of each request to the prover network in a file, so that the next attempt at a job waits for the proof
//! that is paid for. A file that cannot be written costs no proof: the network also lists an account's requests.

use sp1_primitives::io::sha256_hash;
use sp1_sdk::network::B256;
use std::env;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

const KEEP: Duration = Duration::from_secs(7 * 24 * 3600);
const EXTENSION: &str = "request";

pub struct Record {
    pub path: PathBuf,
}

impl Record {
    /// Returns the record of the request that the parts identify, and removes records that are too old.
    pub fn open(dir: Option<PathBuf>, parts: &[&[u8]]) -> Self {
        let dir = dir.unwrap_or_else(|| env::home_dir().unwrap_or_else(env::temp_dir).join(".sp1/holdfast-requests"));
        for path in fs::read_dir(&dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
            if path.extension().is_some_and(|e| e == EXTENSION) && age(&path).is_some_and(|age| age > KEEP) {
                let _ = fs::remove_file(path); // another prover may have been faster
            }
        }
        Self { path: dir.join(hex::encode(sha256_hash(&parts.concat()))).with_extension(EXTENSION) }
    }

    pub fn id(&self) -> Option<B256> {
        fs::read_to_string(&self.path).ok()?.trim().parse().ok()
    }

    pub fn save(&self, id: B256) {
        if let Err(error) = self.write(id) {
            eprintln!("prover-sp1: cannot keep request {id} in {}: {error}; see --requests", self.path.display());
        }
    }

    fn write(&self, id: B256) -> io::Result<()> {
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let mut file = File::create(&self.path)?;
        file.write_all(format!("{id}\n").as_bytes())?;
        file.sync_all()
    }
}

fn age(path: &Path) -> Option<Duration> {
    fs::metadata(path).ok()?.modified().ok()?.elapsed().ok()
}
