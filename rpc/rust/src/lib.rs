//! Connects a matching engine to Holdfast's sidecar, `holdfast cluster core run`.
//!
//! ```no_run
//! # fn run(mut engine: impl holdfast_engine::Engine) -> std::io::Result<()> {
//! let link = holdfast_engine::Link::stdio()?;
//! let orders = link.orders(); // for the threads that talk to traders
//! link.serve(&mut engine)
//! # }
//! ```
//!
//! The sidecar has the sessions, the lease, failover, TLS, the policies and the L1 queue. The engine only answers its
//! calls, and changes its state nowhere else. Standard output belongs to the link, so log to standard error.

mod checksums;
mod link;
mod orders;

pub use checksums::Sums;
pub use link::Link;
pub use orders::{MAX_GROUP, MAX_PENDING, Orders, Outcome, Refusal};

/// Holdfast's messages.
#[allow(missing_docs, clippy::all)]
pub mod pb {
    include!(concat!(env!("OUT_DIR"), "/holdfast.v1.rs"));
}

/// A matching engine that follows Holdfast's matching rules. Its methods are called one at a time. A panic ends the
/// program, and so the lease.
pub trait Engine {
    /// Whether `apply` needs receipts. An engine without a ledger does: it cannot tell how much of a market bid the
    /// account could pay for.
    const WITH_RECEIPTS: bool = false;

    /// Whether `rolled_back` is called.
    const WITH_ROLLBACKS: bool = false;

    /// Takes a page of a snapshot, and discards the state before if the page is the first. With the last page,
    /// `sequence` is the newest accepted sequence.
    fn load(&mut self, page: pb::Records, sequence: u64);

    /// Executes a transition that Holdfast has accepted. A cancel or an amend names only the order's id. If the
    /// engine's rules reject the transition, it changes nothing, and its checksums report the difference.
    fn apply(&mut self, sequence: u64, transition: pb::transition::Kind, receipt: Option<pb::Receipt>);

    /// Returns the checksums of the state. [`Sums`] keeps them current.
    fn checksums(&self) -> pb::Checksums;

    /// In checked mode: executes a well-formed transition if the rules allow it, and says whether they did. An accepted
    /// transition takes the next sequence; a cancel-all takes one for each order.
    fn execute(&mut self, _transition: pb::transition::Kind) -> bool {
        panic!("checked mode needs Engine::execute")
    }

    /// In checked mode: returns the lowest account that has an address or, if there is none, an unused id other than 0.
    fn account(&mut self, _address: &[u8]) -> u64 {
        panic!("checked mode needs Engine::account")
    }

    /// Tells the engine that it has got or lost the lease. Without the lease, its orders are not executed.
    fn trading(&mut self, _trading: bool) {}

    /// Takes a page of what became of the transitions that a rollback removed, before trading begins. The pages come
    /// again before each lease until their stage is final. Only then may the transitions that they lack be sent again.
    fn rolled_back(&mut self, _page: pb::GetRollbackResponse) {}

    /// Tells the engine that it differs from Holdfast at the end of a batch. It may write its state to a file for
    /// `holdfast cluster core diff`, because a new snapshot follows.
    fn diverged(&mut self, _batch: u64) {}
}
