//! Buys a Groth16 proof on SP1's prover network. No request is sent before its highest cost is printed and is within the
//! operator's limit.

use crate::progress::Progress;
use anyhow::{Context, Result, anyhow, bail, ensure};
use sp1_sdk::network::proto::GetProofRequestParamsResponse;
use sp1_sdk::network::signer::NetworkSigner;
use sp1_sdk::network::{FulfillmentStrategy, NetworkMode, get_default_rpc_url_for_mode};
use sp1_sdk::{
    ExecutionReport, NetworkProver, ProveRequest, Prover, SP1ProofMode, SP1ProofWithPublicValues, SP1ProvingKey,
    SP1Stdin,
};
use std::env;

/// The network states prices in this fraction of its token PROVE.
const UNITS_PER_PROVE: f64 = 1e18;

pub struct Network {
    signer: NetworkSigner,
    url: String,
    max_cost: f64, // in PROVE
}

impl Network {
    /// Reads SP1's own settings. It opens no connection.
    pub fn from_env(max_cost: Option<f64>) -> Result<Self> {
        let max_cost = max_cost.context("SP1_PROVER=network spends money; give --max-cost, in PROVE for one proof")?;
        let key = env::var("NETWORK_PRIVATE_KEY").ok().context("SP1_PROVER=network needs NETWORK_PRIVATE_KEY")?;
        // The SDK's error may quote the key.
        let signer =
            NetworkSigner::local(&key).map_err(|_| anyhow!("NETWORK_PRIVATE_KEY is no secp256k1 key in hex"))?;
        let url = env::var("NETWORK_RPC_URL").unwrap_or_else(|_| get_default_rpc_url_for_mode(NetworkMode::Mainnet));
        Ok(Self { signer, url, max_cost })
    }

    pub async fn prove(
        self,
        key: &SP1ProvingKey,
        input: SP1Stdin,
        report: &ExecutionReport,
        progress: &Progress,
    ) -> Result<SP1ProofWithPublicValues> {
        let prover = NetworkProver::new(self.signer, &self.url, NetworkMode::Mainnet).await;
        let prices = prover.get_proof_request_params(SP1ProofMode::Groth16).await;
        let GetProofRequestParamsResponse::Auction(prices) = prices.context("ask the prover network for its prices")?
        else {
            bail!("the prover network states no prices");
        };
        let base_fee: u64 = prices.base_fee.parse().context("read the prover network's base fee")?;
        let price: u64 = prices.max_price_per_pgu.parse().context("read the prover network's price of gas")?;
        let price = price - price.checked_rem(prices.tick_size).unwrap_or(0); // the auction takes whole ticks
        let gas = report.gas().context("SP1's executor metered no gas")?;
        let cost = (base_fee as f64 + price as f64 * gas as f64) / UNITS_PER_PROVE;
        progress.stage(&format!("the proof costs at most {cost:.4} PROVE"));
        ensure!(cost <= self.max_cost, "the proof may cost {cost:.4} PROVE, and --max-cost is {}", self.max_cost);
        let request = prover.prove(key, input).groth16().strategy(FulfillmentStrategy::Auction);
        let request = request.cycle_limit(report.total_instruction_count()).gas_limit(gas).max_price_per_pgu(price);
        request.await.context("have the prover network prove the batch")
    }
}
