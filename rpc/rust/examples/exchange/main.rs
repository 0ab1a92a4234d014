//! A whole engine: `holdfast cluster core run a --engine target/release/examples/exchange`.

mod connect;
mod ledger;
mod matching;

fn main() -> std::io::Result<()> {
    holdfast_engine::Link::stdio()?.serve(&mut ledger::Exchange::default())
}
