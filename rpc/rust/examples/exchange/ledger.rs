//! Assets, markets, accounts and balances, by "Matching rules" in deploy/manual/integrate/api.md.
//!
//! A function that returns `None` has rejected its transition, and has changed nothing.

use std::collections::{BTreeSet, HashMap};

use holdfast_engine::Sums;
use holdfast_engine::pb::{self, transition::Kind};

use crate::matching::{Market, Resting};

/// The account that collects the fees.
pub const FEES: u64 = 0;
const NOBODY: [u8; 20] = [0; 20];

#[derive(Clone, Copy, Default)]
pub struct Balance {
    total: u64,
    pub locked: u64,
}

#[derive(Default)]
pub struct Exchange {
    pub sequence: u64,
    pub sums: Sums,
    pub assets: HashMap<u32, pb::Asset>,
    pub markets: HashMap<u32, Market>,
    pub balances: HashMap<(u64, u32), Balance>,
    pub orders: HashMap<u64, Resting>,
    /// Order ids, by account and client id.
    pub named: HashMap<(u64, u64), u64>,
    /// Each order's account and id.
    pub owned: BTreeSet<(u64, u64)>,
    addresses: HashMap<u64, Vec<u8>>,
    lowest_account: HashMap<Vec<u8>, u64>,
    /// A snapshot does not say this, so the exchange takes imports until it has seen their end.
    import_ended: bool,
}

pub fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}

impl Exchange {
    pub fn transition(&mut self, kind: Kind) -> Option<()> {
        use Kind::*;
        let imports = matches!(kind, ImportAccount(_) | ImportBalance(_) | ImportOrder(_) | EndImport(_));
        let trades = matches!(kind, Place(_) | Cancel(_) | CancelAll(_) | Amend(_));
        let ends_import = trades || matches!(kind, Deposit(_) | Withdraw(_) | Transfer(_) | EndImport(_));
        require(!(imports && self.import_ended))?;
        match kind {
            Place(t) => self.place(t)?,
            Cancel(t) => self.cancel(t)?,
            CancelAll(t) => self.sequence += self.cancel_all(t)? - 1,
            Amend(t) => self.amend(t)?,
            ImportOrder(t) => self.import_order(t)?,
            RegisterAsset(t) => self.register_asset(t)?,
            CreateMarket(t) => self.create_market(t)?,
            UpdateMarket(t) => self.update_market(t)?,
            ImportAccount(t) => self.open(t.account, t.address)?,
            OpenAccount(t) => require(t.address != NOBODY).and_then(|()| self.open(t.account, t.address))?,
            ImportBalance(t) => self.known(t.account).and_then(|()| self.mint(t.account, t.asset, t.amount.into()))?,
            Deposit(t) => self.deposit(t)?,
            Withdraw(t) => self.withdraw(t)?,
            Transfer(t) => self.transfer(t)?,
            InboxExit(t) => self.exit(t),
            EndImport(_) | ReturnDeposit(_) => {}
        }
        self.sequence += 1;
        self.import_ended |= ends_import;
        Some(())
    }

    pub fn known(&self, account: u64) -> Option<()> {
        require(account == FEES || self.addresses.contains_key(&account))
    }

    pub fn available(&self, account: u64, asset: u32) -> u64 {
        self.balances.get(&(account, asset)).map_or(0, |balance| balance.total - balance.locked)
    }

    pub fn pay(&mut self, account: u64, asset: u32, change: i128) {
        let balance = self.balances.entry((account, asset)).or_default();
        let before = balance.total;
        balance.total = u64::try_from(i128::from(before) + change).expect("a payment was checked before");
        self.sums.balance(account, asset, before, balance.total);
    }

    /// Adds to a balance and to the asset's supply. A negative amount leaves the exchange.
    fn mint(&mut self, account: u64, asset: u32, amount: i128) -> Option<()> {
        let supply = &mut self.assets.get_mut(&asset)?.supply;
        *supply = u64::try_from(i128::from(*supply) + amount).ok()?;
        self.pay(account, asset, amount);
        Some(())
    }

    pub fn add_account(&mut self, id: u64, address: Vec<u8>) {
        self.lowest_account.entry(address.clone()).and_modify(|lowest| *lowest = id.min(*lowest)).or_insert(id);
        self.addresses.insert(id, address);
    }

    pub fn account_for(&self, address: &[u8]) -> u64 {
        let unused = || (self.addresses.len() as u64 + 1..).find(|id| !self.addresses.contains_key(id));
        self.lowest_account.get(address).copied().or_else(unused).expect("some id is unused")
    }

    fn open(&mut self, id: u64, address: Vec<u8>) -> Option<()> {
        require(self.known(id).is_none())?;
        self.add_account(id, address);
        Some(())
    }

    fn register_asset(&mut self, t: pb::RegisterAsset) -> Option<()> {
        require(!self.assets.contains_key(&t.asset))?;
        let asset = pb::Asset { id: t.asset, decimals: t.decimals, token: t.token, ..Default::default() };
        self.assets.insert(t.asset, asset);
        Some(())
    }

    pub fn add_market(&mut self, terms: pb::Market) {
        let unit = 10u128.pow(self.assets[&terms.base].decimals);
        self.markets.insert(terms.id, Market { terms, unit, queues: Default::default() });
    }

    fn create_market(&mut self, t: pb::CreateMarket) -> Option<()> {
        let pb::CreateMarket { market: id, base, quote, tick, lot, maker_fee, taker_fee, status } = t;
        let unit = 10u128.pow(self.assets.get(&base)?.decimals);
        require(!self.markets.contains_key(&id) && self.assets.contains_key(&quote))?;
        require((u128::from(tick) * u128::from(lot)).is_multiple_of(unit))?;
        self.add_market(pb::Market { id, base, quote, tick, lot, maker_fee, taker_fee, status, symbol: String::new() });
        Some(())
    }

    fn update_market(&mut self, t: pb::UpdateMarket) -> Option<()> {
        let terms = &mut self.markets.get_mut(&t.market)?.terms;
        terms.status = t.status;
        if !t.keep_fees {
            (terms.maker_fee, terms.taker_fee) = (t.maker_fee(), t.taker_fee());
        }
        Some(())
    }

    fn deposit(&mut self, t: pb::Deposit) -> Option<()> {
        require(self.addresses.get(&t.account).is_none_or(|address| *address == t.address))?;
        self.mint(t.account, t.asset, t.amount.into())?;
        self.add_account(t.account, t.address);
        Some(())
    }

    fn withdraw(&mut self, t: pb::Withdraw) -> Option<()> {
        require(t.address != NOBODY && self.available(t.account, t.asset) >= t.amount)?;
        self.mint(t.account, t.asset, -i128::from(t.amount))
    }

    fn transfer(&mut self, t: pb::Transfer) -> Option<()> {
        self.known(t.to_account)?;
        require(self.available(t.from_account, t.asset) >= t.amount)?;
        self.pay(t.from_account, t.asset, -i128::from(t.amount));
        self.pay(t.to_account, t.asset, t.amount.into());
        Some(())
    }

    /// Holdfast has cancelled the orders that locked the balance. The request of a stranger changes nothing.
    fn exit(&mut self, t: pb::InboxExit) {
        if self.addresses.get(&t.account) == Some(&t.address) {
            self.mint(t.account, t.asset, -i128::from(self.available(t.account, t.asset)));
        }
    }
}
