//! All that the exchange needs to run with Holdfast.

use holdfast_engine::{Engine, pb, pb::transition::Kind};

impl Engine for crate::ledger::Exchange {
    fn load(&mut self, page: pb::Records, sequence: u64) {
        if page.first {
            *self = Self::default();
        }
        self.assets.extend(page.assets.into_iter().map(|asset| (asset.id, asset)));
        page.markets.into_iter().for_each(|market| self.add_market(market));
        page.accounts.into_iter().for_each(|account| self.add_account(account.id, account.address));
        for (account, held) in page.balances.into_iter().filter_map(|b| Some((b.account, b.balance?))) {
            self.pay(account, held.asset, (held.available + held.locked).into());
        }
        page.orders.into_iter().for_each(|o| self.rest(o.order.unwrap_or_default(), o.fee_cap));
        self.sequence = sequence;
    }

    fn apply(&mut self, sequence: u64, transition: Kind, _: Option<pb::Receipt>) {
        self.sequence = sequence - 1;
        self.transition(transition);
    }

    fn checksums(&self) -> pb::Checksums {
        self.sums.both()
    }

    fn execute(&mut self, transition: Kind) -> bool {
        self.transition(transition).is_some()
    }

    fn account(&mut self, address: &[u8]) -> u64 {
        self.account_for(address)
    }
}
