//! The test plays the sidecar, over a Unix socket.

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

use holdfast_engine::pb::{self, ReceiptStatus, from_engine, to_engine, transition::Kind};
use holdfast_engine::{Engine, Link, MAX_GROUP, MAX_PENDING, Orders, Outcome, Refusal, Sums};
use prost::Message;

/// Accepts only cancels, and counts them in its checksum.
#[derive(Default)]
struct Counter(u64);

impl Engine for Counter {
    const WITH_ROLLBACKS: bool = true;

    fn rolled_back(&mut self, page: pb::GetRollbackResponse) {
        self.0 = page.next_sequence;
    }

    fn load(&mut self, _: pb::Records, sequence: u64) {
        self.0 = sequence;
    }

    fn apply(&mut self, sequence: u64, _: Kind, _: Option<pb::Receipt>) {
        self.0 = sequence;
    }

    fn checksums(&self) -> pb::Checksums {
        pb::Checksums { orders: self.0, funds: None }
    }

    fn execute(&mut self, transition: Kind) -> bool {
        let accepted = transition == cancel();
        self.0 += u64::from(accepted);
        accepted
    }
}

fn cancel() -> Kind {
    Kind::Cancel(pb::Cancel::default())
}

struct Sidecar {
    socket: UnixStream,
    orders: Orders,
    engine: JoinHandle<io::Result<()>>,
}

impl Sidecar {
    fn start() -> Self {
        let (socket, other) = UnixStream::pair().unwrap();
        let link = Link::unix(other).unwrap();
        Self { socket, orders: link.orders(), engine: thread::spawn(|| link.serve(&mut Counter::default())) }
    }

    fn send(&mut self, kind: to_engine::Kind) {
        let body = pb::ToEngine { kind: Some(kind) }.encode_to_vec();
        self.socket.write_all(&[&(body.len() as u32).to_be_bytes()[..], &body].concat()).unwrap();
    }

    fn receive(&mut self) -> from_engine::Kind {
        let mut header = [0; 4];
        self.socket.read_exact(&mut header).unwrap();
        let mut body = vec![0; u32::from_be_bytes(header) as usize];
        self.socket.read_exact(&mut body).unwrap();
        pb::FromEngine::decode(&body[..]).unwrap().kind.unwrap()
    }

    fn call(&mut self, kind: to_engine::Kind) -> pb::EngineAnswer {
        self.send(kind);
        let from_engine::Kind::Answer(answer) = self.receive() else { panic!("orders instead of an answer") };
        answer
    }

    fn trade(&mut self) {
        self.send(to_engine::Kind::Trading(true));
        self.call(to_engine::Kind::Checksums(true)); // the engine has read the notice by then
    }

    fn submit(&mut self, size: usize) -> (u64, mpsc::Receiver<Vec<Outcome>>) {
        let (done, outcomes) = mpsc::channel();
        self.orders.submit(vec![cancel(); size], move |outcomes| drop(done.send(outcomes))).unwrap();
        let from_engine::Kind::Orders(group) = self.receive() else { panic!("an answer instead of orders") };
        (group.id, outcomes)
    }
}

#[test]
fn each_claim_has_the_checksums_after_its_transition() {
    let mut sidecar = Sidecar::start();
    assert_eq!(sidecar.call(to_engine::Kind::Hello(2)).version, 1);
    sidecar.call(to_engine::Kind::Load(pb::EnginePage { records: None, sequence: 7 }));
    let kinds = [cancel(), Kind::EndImport(pb::EndImport {}), cancel()];
    let transitions = kinds.map(|kind| pb::Transition { kind: Some(kind) }).to_vec();
    let claims = sidecar.call(to_engine::Kind::Execute(pb::EngineGroup { id: 0, transitions })).claims;
    let results: Vec<_> = claims.iter().map(|claim| (claim.accepted, claim.checksums.unwrap().orders)).collect();
    assert_eq!(results, [(true, 8), (false, 8), (true, 9)]);
}

#[test]
fn the_notice_of_a_rollback_gets_no_answer() {
    let mut sidecar = Sidecar::start();
    assert!(sidecar.call(to_engine::Kind::Hello(1)).with_rollbacks);
    sidecar.send(to_engine::Kind::RolledBack(pb::GetRollbackResponse { next_sequence: 5, ..Default::default() }));
    assert_eq!(sidecar.call(to_engine::Kind::Checksums(true)).checksums.unwrap().orders, 5);
}

#[test]
fn every_group_gets_its_outcomes() {
    let mut sidecar = Sidecar::start();
    assert_eq!(sidecar.orders.submit([cancel()], drop), Err(Refusal::NotTrading));
    sidecar.trade();
    let ((_, unanswered), (id, answered)) = (sidecar.submit(1), sidecar.submit(4));
    let receipt = |status: ReceiptStatus, code| pb::Receipt { status: status.into(), code, ..Default::default() };
    let (accepted, invalid) = (receipt(ReceiptStatus::Executed, 0), receipt(ReceiptStatus::Executed, 1));
    let receipts = vec![accepted.clone(), invalid.clone(), receipt(ReceiptStatus::Fenced, 0), pb::Receipt::default()];
    sidecar.send(to_engine::Kind::Receipts(pb::EngineReceipts { id, receipts, problem: "no size".into() }));
    let rejected = Outcome::Rejected(pb::Receipt { code_name: ": no size".into(), ..invalid });
    assert_eq!(answered.recv().unwrap(), [Outcome::Accepted(accepted), rejected, Outcome::Fenced, Outcome::Unknown]);

    drop(sidecar.socket);
    sidecar.engine.join().unwrap().unwrap();
    assert_eq!(unanswered.recv().unwrap(), [Outcome::Unknown]);
    assert_eq!(sidecar.orders.submit([cancel()], drop), Err(Refusal::NotTrading));
}

#[test]
fn groups_beyond_the_limits_are_refused() {
    let mut sidecar = Sidecar::start();
    sidecar.trade();
    assert_eq!(sidecar.orders.submit([], drop), Err(Refusal::GroupSize));
    assert_eq!(sidecar.orders.submit(vec![cancel(); MAX_GROUP + 1], drop), Err(Refusal::GroupSize));
    let pending: Vec<_> = (0..MAX_PENDING / MAX_GROUP).map(|_| sidecar.submit(MAX_GROUP)).collect();
    assert_eq!(sidecar.orders.submit([cancel()], drop), Err(Refusal::Overloaded));
    sidecar.send(to_engine::Kind::Receipts(pb::EngineReceipts { id: pending[0].0, ..Default::default() }));
    pending[0].1.recv().unwrap();
    sidecar.submit(MAX_GROUP);
}

#[test]
fn text_is_no_message() {
    let mut sidecar = Sidecar::start();
    sidecar.socket.write_all(b"help\n").unwrap();
    assert_eq!(sidecar.engine.join().unwrap().unwrap_err().kind(), io::ErrorKind::InvalidData);
}

/// The values are those of "The checksums" in deploy/manual/integrate/sequencer.md.
#[test]
fn checksums_are_those_of_the_manual() {
    let side = pb::Side::Ask.into();
    let ask = pb::Order { market: 1, side, price: 2_000_000_000, account: 1, client_order_id: 7, ..Default::default() };
    let mut sums = Sums::default();
    sums.order(&pb::Order { remaining: 1_000_000, ..ask }, 0);
    sums.balance(0, 1, 5, 6);
    assert_eq!(sums.both(), pb::Checksums { orders: 7174485066216564288, funds: Some(8438121813206511961) });
    sums.order(&ask, 1_000_000);
    assert_eq!(sums.orders_only(), pb::Checksums { orders: 0, funds: None });
}
