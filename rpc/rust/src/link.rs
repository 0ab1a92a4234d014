use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex};

use prost::Message;

use crate::Engine;
use crate::orders::{Orders, Pending};
use crate::pb::{self, from_engine, to_engine::Kind};

const VERSION: u32 = 1;
const MAX_MESSAGE: usize = 16 << 20;
const READ_BUFFER: usize = 64 << 10;

/// The connection to one sidecar.
pub struct Link {
    input: BufReader<Box<dyn Read + Send>>,
    shared: Arc<Shared>,
}

/// What the link shares with its [`Orders`].
pub(crate) struct Shared {
    output: Mutex<Box<dyn Write + Send>>,
    pub(crate) pending: Mutex<Pending>,
}

impl Shared {
    pub(crate) fn send(&self, kind: from_engine::Kind) -> io::Result<()> {
        let message = pb::FromEngine { kind: Some(kind) };
        let length = message.encoded_len();
        if length > MAX_MESSAGE {
            return Err(io::Error::new(ErrorKind::InvalidInput, format!("a message of {length} bytes is too long")));
        }
        let mut frame = Vec::with_capacity(4 + length);
        frame.extend((length as u32).to_be_bytes());
        message.encode(&mut frame)?;
        self.output.lock().unwrap().write_all(&frame)
    }
}

impl Link {
    /// Connects to the sidecar that has started this program.
    pub fn stdio() -> io::Result<Self> {
        // Stdout would split each message at its line feeds.
        Ok(Self::new(io::stdin(), File::from(io::stdout().as_fd().try_clone_to_owned()?)))
    }

    /// Connects to a sidecar that has called at the engine's Unix socket.
    pub fn unix(stream: UnixStream) -> io::Result<Self> {
        Ok(Self::new(stream.try_clone()?, stream))
    }

    fn new(input: impl Read + Send + 'static, output: impl Write + Send + 'static) -> Self {
        let shared = Shared { output: Mutex::new(Box::new(output)), pending: Mutex::default() };
        Self { input: BufReader::with_capacity(READ_BUFFER, Box::new(input)), shared: Arc::new(shared) }
    }

    /// Returns a handle through which any thread submits traders' orders.
    pub fn orders(&self) -> Orders {
        Orders(self.shared.clone())
    }

    /// Answers the sidecar's calls until it disconnects.
    pub fn serve<E: Engine>(mut self, engine: &mut E) -> io::Result<()> {
        let mut frame = Vec::new();
        while let Some(kind) = self.receive(&mut frame)? {
            if let Some(answer) = self.answer(engine, kind)? {
                self.shared.send(from_engine::Kind::Answer(answer))?;
            }
        }
        Ok(())
    }

    fn receive(&mut self, frame: &mut Vec<u8>) -> io::Result<Option<Kind>> {
        if self.input.fill_buf()?.is_empty() {
            return Ok(None);
        }
        let mut header = [0; 4];
        self.input.read_exact(&mut header)?;
        let length = u32::from_be_bytes(header) as usize;
        if length > MAX_MESSAGE {
            return Err(invalid("the input is not from `holdfast cluster core run`"));
        }
        frame.resize(length, 0);
        self.input.read_exact(frame)?;
        pb::ToEngine::decode(&frame[..])?.kind.map(Some).ok_or_else(|| invalid("a message is of an unknown kind"))
    }

    /// Returns the answer to a call, and nothing for a notice.
    fn answer<E: Engine>(&self, engine: &mut E, kind: Kind) -> io::Result<Option<pb::EngineAnswer>> {
        let mut answer = pb::EngineAnswer::default();
        match kind {
            Kind::Hello(_) => {
                answer.version = VERSION;
                (answer.with_receipts, answer.with_rollbacks) = (E::WITH_RECEIPTS, E::WITH_ROLLBACKS);
            }
            Kind::Load(page) => engine.load(page.records.unwrap_or_default(), page.sequence),
            Kind::Apply(group) => {
                for accepted in group.accepted {
                    engine.apply(accepted.sequence, known(accepted.transition)?, accepted.receipt);
                }
            }
            Kind::Execute(group) => {
                for transition in group.transitions {
                    let accepted = engine.execute(known(Some(transition))?);
                    answer.claims.push(pb::Claim { accepted, checksums: Some(engine.checksums()), rejection: 0 });
                }
            }
            Kind::Account(address) => answer.account = engine.account(&address),
            Kind::Checksums(_) => answer.checksums = Some(engine.checksums()),
            Kind::Diverged(batch) => engine.diverged(batch),
            Kind::Trading(trading) => {
                self.shared.pending.lock().unwrap().trading = trading;
                engine.trading(trading);
                return Ok(None);
            }
            Kind::RolledBack(page) => {
                engine.rolled_back(page);
                return Ok(None);
            }
            Kind::Receipts(receipts) => {
                let group = self.shared.pending.lock().unwrap().take(receipts.id);
                group.ok_or_else(|| invalid("receipts are for no pending group"))?.finish(receipts);
                return Ok(None);
            }
        }
        Ok(Some(answer))
    }
}

/// The orders that have no receipts by now never get any, so their outcome is unknown.
impl Drop for Link {
    fn drop(&mut self) {
        let groups = self.shared.pending.lock().unwrap().close();
        for group in groups {
            group.finish(pb::EngineReceipts::default());
        }
    }
}

fn known(transition: Option<pb::Transition>) -> io::Result<pb::transition::Kind> {
    transition.and_then(|t| t.kind).ok_or_else(|| invalid("a transition is of an unknown kind; upgrade this crate"))
}

fn invalid(problem: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, problem)
}
