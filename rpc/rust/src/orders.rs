use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::link::Shared;
use crate::pb::{self, ReceiptStatus};

/// The most transitions of one group.
pub const MAX_GROUP: usize = 2048;
/// The most transitions that may wait for their outcomes.
pub const MAX_PENDING: usize = 65_536;

/// What became of a transition.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    /// It was accepted and is replicated. Only now may the trader be told so.
    Accepted(pb::Receipt),
    /// It was rejected, and the receipt's code says why. For a malformed one, `code_name` may add what is wrong.
    Rejected(pb::Receipt),
    /// The lease has ended, and it is not in the history. The next holder may submit it again.
    Fenced,
    /// Nobody can say: it may have run, or a rollback has removed it that L1 may still undo. Do not submit it again.
    Unknown,
}

/// Why a group was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The engine does not hold the lease.
    NotTrading,
    /// [`MAX_PENDING`] transitions would be exceeded.
    Overloaded,
    /// The group is empty, or has more than [`MAX_GROUP`] transitions.
    GroupSize,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotTrading => write!(f, "this engine does not hold the lease"),
            Self::Overloaded => write!(f, "too many transitions wait for their outcomes"),
            Self::GroupSize => write!(f, "a group has 1 to {MAX_GROUP} transitions"),
        }
    }
}

impl std::error::Error for Refusal {}

/// Submits traders' orders. Do not execute them: the sidecar gives them to the engine at their place in the history.
#[derive(Clone)]
pub struct Orders(pub(crate) Arc<Shared>);

impl Orders {
    /// Sends a group of transitions without waiting for Holdfast. Unless the group is refused, `done` is called exactly
    /// once, with an outcome for each transition. It runs on the thread that serves the link, so it must not block.
    pub fn submit(
        &self,
        transitions: impl IntoIterator<Item = pb::transition::Kind>,
        done: impl FnOnce(Vec<Outcome>) + Send + 'static,
    ) -> Result<(), Refusal> {
        let transitions: Vec<_> = transitions.into_iter().map(|kind| pb::Transition { kind: Some(kind) }).collect();
        let id = self.0.pending.lock().unwrap().add(Group { size: transitions.len(), done: Box::new(done) })?;
        if self.0.send(pb::from_engine::Kind::Orders(pb::EngineGroup { id, transitions })).is_err() {
            let group = self.0.pending.lock().unwrap().take(id);
            return group.map_or(Ok(()), |_| Err(Refusal::NotTrading)); // the link may have finished it meanwhile
        }
        Ok(())
    }
}

/// A group that waits for its receipts.
pub(crate) struct Group {
    size: usize,
    done: Box<dyn FnOnce(Vec<Outcome>) + Send>,
}

impl Group {
    pub(crate) fn finish(self, answer: pb::EngineReceipts) {
        let mut problem = Some(answer.problem).filter(|text| !text.is_empty());
        let outcome = |mut receipt: pb::Receipt| match receipt.status() {
            ReceiptStatus::Executed if receipt.code == 0 => Outcome::Accepted(receipt),
            ReceiptStatus::Executed => {
                if let Some(text) = problem.take_if(|_| receipt.index == 0) {
                    receipt.code_name += &format!(": {text}"); // no Raft entry has it, so the sidecar has rejected it
                }
                Outcome::Rejected(receipt)
            }
            ReceiptStatus::Fenced => Outcome::Fenced,
            _ => Outcome::Unknown,
        };
        let mut outcomes: Vec<_> = answer.receipts.into_iter().map(outcome).collect();
        outcomes.resize(self.size, Outcome::Unknown);
        (self.done)(outcomes);
    }
}

/// The groups that wait for their receipts.
#[derive(Default)]
pub(crate) struct Pending {
    pub(crate) trading: bool,
    groups: BTreeMap<u64, Group>,
    transitions: usize,
    newest: u64,
}

impl Pending {
    fn add(&mut self, group: Group) -> Result<u64, Refusal> {
        if !(1..=MAX_GROUP).contains(&group.size) {
            return Err(Refusal::GroupSize);
        }
        if !self.trading {
            return Err(Refusal::NotTrading);
        }
        if self.transitions + group.size > MAX_PENDING {
            return Err(Refusal::Overloaded);
        }
        self.transitions += group.size;
        self.newest += 1;
        self.groups.insert(self.newest, group);
        Ok(self.newest)
    }

    pub(crate) fn take(&mut self, id: u64) -> Option<Group> {
        self.groups.remove(&id).inspect(|group| self.transitions -= group.size)
    }

    pub(crate) fn close(&mut self) -> Vec<Group> {
        std::mem::take(self).groups.into_values().collect()
    }
}
