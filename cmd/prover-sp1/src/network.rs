//! Buys a Groth16 proof on SP1's prover network. No request is sent before its highest cost is printed and is within the
//! operator's limit, and none while an earlier request for the same statement can still bring a proof.

use crate::progress::Progress;
use crate::requests::Record;
use anyhow::{Context, Result, anyhow, bail, ensure};
use sp1_sdk::network::proto::network::prover_network_client::ProverNetworkClient;
use sp1_sdk::network::proto::types::{FulfillmentStatus, GetProversByUptimeRequest, ProofMode};
use sp1_sdk::network::proto::{GetFilteredProofRequestsResponse as Listing, GetProofRequestParamsResponse};
use sp1_sdk::network::signer::NetworkSigner;
use sp1_sdk::network::{
    Address, B256, Error, FulfillmentStrategy, NetworkClient, NetworkMode, get_default_rpc_url_for_mode,
};
use sp1_sdk::{
    ExecutionReport, NetworkProver, ProveRequest, Prover, ProvingKey, SP1ProofMode, SP1ProofWithPublicValues,
    SP1ProvingKey, SP1PublicValues, SP1Stdin,
};
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};
use std::{env, fmt};

/// The network states prices in this fraction of its token PROVE.
const UNITS_PER_PROVE: f64 = 1e18;

/// How far back the account's requests are searched: in time, and in pages of the largest size.
const SEARCH_TIME: Duration = Duration::from_secs(24 * 3600);
const SEARCH_PAGES: u32 = 20;
const PAGE_SIZE: u32 = 100;

/// How often the wait for a proof may fail in one run. SP1 itself repeats a call for two minutes before it fails.
const WAIT_ATTEMPTS: u32 = 5;
const WAIT_PAUSE: Duration = Duration::from_secs(2);

/// How long the network may take to name its reliable provers.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// Marks an error that a smaller job would meet too, so that the cluster does not split its range.
#[derive(Debug)]
pub struct Unavailable;

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("the prover network is unavailable")
    }
}

/// The end of a request: its proof, or the network's reason why there is none.
type Outcome = Result<SP1ProofWithPublicValues>;

pub struct Network {
    signer: NetworkSigner,
    url: String,
    mode: NetworkMode,
    max_cost: Option<f64>, // in PROVE; none for reserved capacity, which has no price for a proof
    requests: Option<PathBuf>,
}

impl Network {
    /// Reads SP1's own settings. It opens no connection.
    pub fn from_env(reserved: bool, max_cost: Option<f64>, requests: Option<PathBuf>) -> Result<Self> {
        ensure!(
            reserved || max_cost.is_some(),
            "SP1_PROVER=network spends money; give --max-cost, in PROVE for one proof"
        );
        ensure!(!reserved || max_cost.is_none(), "reserved capacity has no price for --max-cost to limit");
        let key = env::var("NETWORK_PRIVATE_KEY").ok().context("the prover network needs NETWORK_PRIVATE_KEY")?;
        // The SDK's error may quote the key.
        let signer =
            NetworkSigner::local(&key).map_err(|_| anyhow!("NETWORK_PRIVATE_KEY is no secp256k1 key in hex"))?;
        let mode = if reserved { NetworkMode::Reserved } else { NetworkMode::Mainnet };
        let url = env::var("NETWORK_RPC_URL").unwrap_or_else(|_| get_default_rpc_url_for_mode(mode));
        Ok(Self { signer, url, mode, max_cost, requests })
    }

    pub async fn prove(
        self,
        key: &SP1ProvingKey,
        input: SP1Stdin,
        public: &SP1PublicValues,
        report: &ExecutionReport,
        progress: &Progress,
    ) -> Result<SP1ProofWithPublicValues> {
        let outcome = self.buy(key, input, public, report, progress).await.context(Unavailable)?;
        outcome.map_err(|reason| match reason.downcast_ref() {
            Some(Error::RequestAuctionTimedOut { .. }) => reason.context(Unavailable),
            _ => reason.context("the prover network made no proof; the next attempt orders it again"),
        })
    }

    /// Returns the outcome of the job. An error says nothing about it: no request could be made, or its outcome is unknown.
    async fn buy(
        &self,
        key: &SP1ProvingKey,
        input: SP1Stdin,
        public: &SP1PublicValues,
        report: &ExecutionReport,
        progress: &Progress,
    ) -> Result<Outcome> {
        let prover = NetworkProver::new(self.signer.clone(), &self.url, self.mode).await;
        let program = NetworkClient::get_vk_hash(key.verifying_key())?;
        let record = Record::open(self.requests.clone(), &[self.url.as_bytes(), &program[..], public.as_slice()]);
        let saved = record.id();
        if let Some(id) = saved
            && let Ok(proof) = collect(&prover, id, &record, public, progress).await?
        {
            return Ok(Ok(proof));
        }

        let gas = report.gas().context("SP1's executor metered no gas")?;
        let cycles = report.total_instruction_count() + tag(public);
        let price = match self.max_cost {
            Some(limit) => match price(&prover, gas, limit, progress).await? {
                Ok(price) => Some(price),
                Err(too_large) => return Ok(Err(too_large)),
            },
            None => None,
        };
        let earlier = self.search(program, cycles).await.context("ask the prover network for earlier requests")?;
        for id in earlier.into_iter().filter(|&id| Some(id) != saved) {
            if let Ok(proof) = collect(&prover, id, &record, public, progress).await? {
                return Ok(Ok(proof));
            }
        }

        // SP1's SDK has the same second auction, but does not tell the ids of its requests.
        let mut bidders = None;
        loop {
            let request = prover.prove(key, input.clone()).groth16().cycle_limit(cycles).gas_limit(gas);
            let request = match price {
                Some(price) => request.strategy(FulfillmentStrategy::Auction).max_price_per_pgu(price),
                None => request.strategy(FulfillmentStrategy::Reserved),
            };
            let id = request.whitelist(bidders.clone()).request().await.context("order the proof")?;
            let outcome = collect(&prover, id, &record, public, progress).await?;
            if price.is_none() || bidders.is_some() || !outcome.as_ref().is_err_and(others_may_prove) {
                return Ok(outcome);
            }
            let reliable = tokio::time::timeout(LIST_TIMEOUT, self.reliable_provers()).await;
            let reliable = reliable.map_err(Into::into).flatten().context("ask for the most reliable provers")?;
            if reliable.is_empty() {
                return Ok(outcome);
            }
            progress.stage(&format!("a second auction, among the {} most reliable provers", reliable.len()));
            bidders = Some(reliable);
        }
    }

    async fn reliable_provers(&self) -> Result<Vec<Address>> {
        let mut client = ProverNetworkClient::connect(self.url.clone()).await?;
        let answer = client.get_provers_by_uptime(GetProversByUptimeRequest { high_availability_only: true }).await?;
        answer.into_inner().provers.iter().map(|p| Ok(Address::try_from(p.as_slice())?)).collect()
    }

    /// Returns the account's recent requests for a program that have this limit of cycles and have not failed. It finds
    /// those of other machines, and one whose id was lost in a crash.
    async fn search(&self, program: B256, cycles: u64) -> Result<Vec<B256>> {
        let client = NetworkClient::new(self.signer.clone(), &self.url, self.mode);
        let since = Some(UNIX_EPOCH.elapsed()?.saturating_sub(SEARCH_TIME).as_secs());
        let alive = [FulfillmentStatus::Requested, FulfillmentStatus::Assigned, FulfillmentStatus::Fulfilled];
        let mut found = Vec::new();
        for page in 1..=SEARCH_PAGES {
            let (program, account) = (Some(program.to_vec()), Some(self.signer.address().to_vec()));
            let (size, page, mode) = (Some(PAGE_SIZE), Some(page), Some(ProofMode::Groth16.into()));
            #[rustfmt::skip]
            let listing = client.get_filtered_proof_requests(
                None, None, None, None, program, account, None, since, None, size, page, mode, None, None, None, None,
            );
            let rows: Vec<_> = match listing.await? {
                Listing::Auction(l) => {
                    l.requests.into_iter().map(|r| (r.request_id, r.cycle_limit, r.fulfillment_status)).collect()
                }
                Listing::Base(l) => {
                    l.requests.into_iter().map(|r| (r.request_id, r.cycle_limit, r.fulfillment_status)).collect()
                }
            };
            for (id, limit, status) in &rows {
                if *limit == cycles && alive.iter().any(|&s| i32::from(s) == *status) {
                    found.push(B256::try_from(id.as_slice()).context("read the id of a request")?);
                }
            }
            if rows.len() < PAGE_SIZE as usize {
                break;
            }
        }
        Ok(found)
    }
}

/// Returns 32 bits of the journal's hash. They are added to a request's limit of cycles, which costs nothing, because the
/// network lists that limit at once and the journal's hash only after it has executed the request.
fn tag(public: &SP1PublicValues) -> u64 {
    public.hash()[..4].iter().fold(0, |tag, &byte| tag << 8 | u64::from(byte))
}

/// Returns the highest price of a unit of gas, if a proof at that price is within the limit. The inner error means that
/// only a smaller job may be.
async fn price(prover: &NetworkProver, gas: u64, limit: f64, progress: &Progress) -> Result<Result<u64>> {
    let prices = prover.get_proof_request_params(SP1ProofMode::Groth16).await;
    let GetProofRequestParamsResponse::Auction(prices) = prices.context("ask the prover network for its prices")?
    else {
        bail!("the prover network states no prices");
    };
    let base_fee: u64 = prices.base_fee.parse().context("read the prover network's base fee")?;
    let price: u64 = prices.max_price_per_pgu.parse().context("read the prover network's price of gas")?;
    let price = price - price.checked_rem(prices.tick_size).unwrap_or(0); // the auction takes whole ticks
    let cost = (base_fee as f64 + price as f64 * gas as f64) / UNITS_PER_PROVE;
    progress.stage(&format!("the proof costs at most {cost:.4} PROVE"));
    if cost <= limit {
        return Ok(Ok(price));
    }
    let refusal = anyhow!("the proof may cost {cost:.4} PROVE, and --max-cost is {limit}");
    if base_fee as f64 / UNITS_PER_PROVE > limit { Err(refusal) } else { Ok(Err(refusal)) }
}

/// Records a request and waits for its proof. After an error the request may still be fulfilled, and paid.
async fn collect(
    prover: &NetworkProver,
    id: B256,
    record: &Record,
    public: &SP1PublicValues,
    progress: &Progress,
) -> Result<Outcome> {
    record.save(id);
    progress.stage(&format!("waiting for request {id}"));
    for _ in 0..WAIT_ATTEMPTS {
        match prover.wait_proof(id, None, None).await {
            Ok(proof) if proof.public_values.as_slice() == public.as_slice() => return Ok(Ok(proof)),
            Ok(_) => return Ok(Err(anyhow!("request {id} has proved another journal"))),
            Err(error) if has_ended(&error) => {
                progress.stage(&format!("{error:#}"));
                return Ok(Err(error));
            }
            Err(error) => progress.stage(&format!("cannot get the status of request {id}: {error:#}")),
        }
        tokio::time::sleep(WAIT_PAUSE).await;
    }
    bail!("the status of request {id} is unknown; the next attempt waits for it, unless you remove {:?}", record.path)
}

fn has_ended(error: &anyhow::Error) -> bool {
    others_may_prove(error)
        || matches!(error.downcast_ref(), Some(Error::RequestUnexecutable { .. } | Error::RequestReverted { .. }))
}

/// Reports whether a request has ended unpaid, because no prover bid on it or the winner did not deliver.
fn others_may_prove(error: &anyhow::Error) -> bool {
    matches!(
        error.downcast_ref(),
        Some(
            Error::RequestUnfulfillable { .. }
                | Error::RequestExpired { .. }
                | Error::RequestTimedOut { .. }
                | Error::RequestAuctionTimedOut { .. }
        )
    )
}
