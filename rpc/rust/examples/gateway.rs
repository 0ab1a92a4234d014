//! The example's exchange with traders, who send each order as a line of text and get its outcome:
//!
//! ```text
//! holdfast cluster core run a --engine 'target/release/examples/gateway 127.0.0.1:8001' --mode checked
//! echo 'ask 1 1 2000000000 1000000' | nc -N 127.0.0.1 8001    # side, market, account, price, size
//! ```
//!
//! It knows no authentication, so it is not for production.

#[path = "exchange/connect.rs"]
mod connect;
#[path = "exchange/ledger.rs"]
mod ledger;
#[path = "exchange/matching.rs"]
mod matching;

use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread;

use holdfast_engine::pb::{self, transition::Kind};
use holdfast_engine::{Link, Orders, Outcome};

fn main() -> io::Result<()> {
    let listener = TcpListener::bind(std::env::args().nth(1).unwrap_or("127.0.0.1:8001".into()))?;
    let link = Link::stdio()?;
    let orders = link.orders();
    thread::spawn(move || {
        for trader in listener.incoming().flatten() {
            let orders = orders.clone();
            thread::spawn(move || serve(&trader, &orders));
        }
    });
    link.serve(&mut ledger::Exchange::default())
}

fn serve(mut trader: &TcpStream, orders: &Orders) -> io::Result<()> {
    for line in BufReader::new(trader).lines() {
        let answer =
            parse(&line?).map_or("write: bid|ask MARKET ACCOUNT PRICE SIZE".into(), |order| enter(orders, order));
        writeln!(trader, "{answer}")?;
    }
    Ok(())
}

fn enter(orders: &Orders, order: Kind) -> String {
    let (done, outcomes) = mpsc::channel();
    if let Err(refusal) = orders.submit([order], move |outcomes| drop(done.send(outcomes))) {
        return format!("not executed: {refusal}");
    }
    match outcomes.recv().as_deref() {
        Ok([Outcome::Accepted(r)]) => format!("accepted: order {}, filled {}", r.order_id, r.filled),
        Ok([Outcome::Rejected(r)]) => format!("rejected: {}", r.code_name),
        Ok([Outcome::Fenced]) => "not executed: the lease has ended".into(),
        _ => "unknown".into(),
    }
}

fn parse(line: &str) -> Option<Kind> {
    let [side, market, account, price, size] = line.split_whitespace().collect::<Vec<_>>()[..] else { return None };
    Some(Kind::Place(pb::Place {
        side: pb::Side::from_str_name(&format!("SIDE_{}", side.to_uppercase()))?.into(),
        market: market.parse().ok()?,
        account: account.parse().ok()?,
        price: price.parse().ok()?,
        size: size.parse().ok()?,
        r#type: pb::OrderType::Limit.into(),
        time_in_force: pb::TimeInForce::Gtc.into(),
        ..Default::default()
    }))
}
