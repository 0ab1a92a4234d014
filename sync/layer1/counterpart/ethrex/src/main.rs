//! An ethrex node for tests: ethrex's own store, pool, EVM and RPC server, in memory and without a network.
//! It listens on the loopback interface alone, and starts neither discovery nor a listener for peers.
//!
//! `ethrex-node HTTP_PORT ENGINE_PORT` reads `genesis.json` and `jwt` in its working directory. The Go package
//! `counterpart` writes them, and does the work of a consensus client.

use std::error::Error;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::{env, fs};

use ethrex_blockchain::{Blockchain, BlockchainOptions};
use ethrex_common::NativeCrypto;
use ethrex_common::types::Genesis;
use ethrex_p2p::network::P2PContext;
use ethrex_p2p::peer_handler::PeerHandler;
use ethrex_p2p::peer_table::PeerTableServer;
use ethrex_p2p::rlpx::initiator::RLPxInitiator;
use ethrex_p2p::sync::SyncMode;
use ethrex_p2p::sync_manager::SyncManager;
use ethrex_p2p::types::{NetworkConfig, Node, NodeRecord};
use ethrex_p2p::utils::public_key_from_signing_key;
use ethrex_rpc::{ClientVersion, RpcNamespace};
use ethrex_storage::{EngineType, Store};
use secp256k1::SecretKey;
use spawned_concurrency::tasks::ActorStart;
use tokio::net::UnixListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing_subscriber::filter::LevelFilter;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Code that is not optimized needs deeper stacks than tokio's default.
const STACK_BYTES: usize = 64 << 20;

fn main() -> Result<()> {
    let ports: Vec<_> = env::args().skip(1).map(|p| p.parse::<u16>()).collect();
    let [Ok(http), Ok(engine)] = ports[..] else {
        return Err("usage: ethrex-node HTTP_PORT ENGINE_PORT".into());
    };
    tracing_subscriber::fmt()
        .with_max_level(LevelFilter::WARN)
        .with_ansi(false)
        .init();
    let loopback = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_stack_size(STACK_BYTES)
        .build()?
        .block_on(serve(loopback(http), loopback(engine)))
}

async fn serve(http: SocketAddr, engine: SocketAddr) -> Result<()> {
    let genesis = Genesis::try_from(Path::new("genesis.json"))
        .map_err(|e| format!("read genesis.json: {e}"))?;
    let jwt = fs::read_to_string("jwt").map_err(|e| format!("read jwt: {e}"))?;
    let gas_limit = genesis.gas_limit;
    let mut store = Store::new(".", EngineType::InMemory)?;
    store.add_initial_state(genesis).await?;
    let chain = Arc::new(Blockchain::new(store.clone(), BlockchainOptions::default()));

    let key = SecretKey::new(&mut secp256k1::rand::thread_rng());
    let node = Node::new(http.ip(), 0, 0, public_key_from_signing_key(&key));
    let record = NodeRecord::from_node(&node, 1, &key)?;
    let peers = no_peers(&node, key, &store, &chain)?;
    let stop = CancellationToken::new();
    let syncer = SyncManager::new(
        peers.clone(),
        &SyncMode::Full,
        stop.clone(),
        chain.clone(),
        store.clone(),
        ".".into(),
    )
    .await;

    let (all, used) = (UnixListener::bind("all")?, UnixListener::bind("used")?);
    let namespaces = ethrex_rpc::DEFAULT_HTTP_API
        .iter()
        .copied()
        .chain([RpcNamespace::Testing]);
    let api = ethrex_rpc::start_api(
        http,
        None,
        engine,
        store.clone(),
        chain.clone(),
        hex::decode(jwt.trim_start_matches("0x"))?.into(),
        node,
        record,
        syncer,
        peers,
        version(),
        None,
        gas_limit,
        String::new(),
        namespaces.collect(),
        stop,
    );
    tokio::select! {
        ended = api => Ok(ended?),
        failed = remove(all, used, &chain, &store) => failed,
    }
}

/// The RPC server requires a handler of peers. The table of this one stays empty, and its initiator gets no order to dial.
fn no_peers(
    node: &Node,
    key: SecretKey,
    store: &Store,
    chain: &Arc<Blockchain>,
) -> Result<PeerHandler> {
    const IDLE_MS: u32 = 60_000;
    let table = PeerTableServer::spawn(node.node_id(), 0, store.clone());
    let context = P2PContext::new(
        node.clone(),
        NetworkConfig::from_node(node),
        TaskTracker::new(),
        key,
        table.clone(),
        store.clone(),
        chain.clone(),
        version().to_string(),
        None,
        IDLE_MS.into(),
        IDLE_MS.into(),
    )?;
    Ok(PeerHandler::new(table, RLPxInitiator::new(context).start()))
}

/// Removes transactions from the pool for each connection, and then closes the connection: all of them, or those whose nonce
/// is used. ethrex has no RPC method for that.
async fn remove(
    all: UnixListener,
    used: UnixListener,
    chain: &Blockchain,
    store: &Store,
) -> Result<()> {
    loop {
        let (_connection, every) = tokio::select! {
            connection = all.accept() => (connection?, true),
            connection = used.accept() => (connection?, false),
        };
        let head = store.get_latest_block_number().await?;
        for tx in chain.mempool.content()? {
            let sender = tx.sender(&NativeCrypto)?;
            let next = store.get_nonce_by_account_address(head, sender).await?;
            if every || tx.nonce() < next.unwrap_or(0) {
                chain.mempool.remove_transaction(&tx.hash(&NativeCrypto))?;
            }
        }
    }
}

fn version() -> ClientVersion {
    ClientVersion::new(
        "ethrex".into(),
        env!("CARGO_PKG_VERSION").into(),
        "crates".into(),
        "counterpart".into(),
        format!("{}-{}", env::consts::ARCH, env::consts::OS),
        "unknown".into(),
    )
}
