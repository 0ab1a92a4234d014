//! The example's exchange under its own load, for BenchmarkEngine in cmd/holdfast/devnet, which gives a Go core
//! the same. Once it trades, it keeps WINDOW groups of SIZE orders in flight until it has sent GROUPS. Then it
//! writes the time that this took, and the median latency of a group, in nanoseconds to standard error.

#[path = "exchange/connect.rs"]
mod connect;
#[path = "exchange/ledger.rs"]
mod ledger;
#[path = "exchange/matching.rs"]
mod matching;

use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use holdfast_engine::pb::{self, Side, transition::Kind};
use holdfast_engine::{Link, Orders, Outcome};

fn main() -> std::io::Result<()> {
    let numbers: Vec<usize> = std::env::args().skip(1).filter_map(|arg| arg.parse().ok()).collect();
    let [groups, size, window] = numbers[..] else { panic!("usage: load GROUPS SIZE WINDOW") };
    let link = Link::stdio()?;
    let orders = link.orders();
    thread::spawn(move || load(&orders, groups, size, window));
    link.serve(&mut ledger::Exchange::default())
}

/// Returns an order of a cycle that leaves the book as it was.
fn order(n: usize) -> Kind {
    let place = |account, side: Side, price, size, client_order_id| {
        let (side, r#type, time_in_force) = (side.into(), pb::OrderType::Limit.into(), pb::TimeInForce::Gtc.into());
        let self_trade_prevention = 0;
        Kind::Place(pb::Place {
            market: 1,
            account,
            side,
            r#type,
            time_in_force,
            self_trade_prevention,
            price,
            size,
            client_order_id,
        })
    };
    match n % 4 {
        0 => place(1, Side::Bid, 10, 2, 1),
        1 => place(1, Side::Bid, 9, 1, 2),
        2 => place(2, Side::Ask, 10, 2, 3),
        _ => Kind::Cancel(pb::Cancel { account: 1, order_id: 0, client_order_id: 2 }),
    }
}

fn load(orders: &Orders, groups: usize, size: usize, window: usize) {
    let (done, latencies) = mpsc::channel();
    let send = |group: usize| {
        let (done, sent) = (done.clone(), Instant::now());
        orders.submit((group * size..(group + 1) * size).map(order), move |outcomes| {
            assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Accepted(_))), "{outcomes:?}");
            done.send(sent.elapsed()).expect("the load waits for it");
        })
    };
    while send(0).is_err() {
        thread::sleep(Duration::from_millis(1)); // until it holds the lease
    }
    let (began, mut all) = (Instant::now(), Vec::new());
    for group in 1..groups {
        all.extend(latencies.iter().take(usize::from(group >= window)));
        send(group).expect("it holds the lease");
    }
    all.extend(latencies.iter().take(groups - all.len()));
    all.sort();
    eprintln!("{} {}", began.elapsed().as_nanos(), all[groups / 2].as_nanos());
}
