//! Orders, by "Matching rules" in deploy/manual/integrate/api.md.

use std::collections::BTreeSet;

use holdfast_engine::pb::{self, MarketStatus, SelfTradePrevention as Stp, Side, TimeInForce as Tif};

use crate::ledger::{Exchange, FEES, require};

/// The most resting orders that one transition touches.
const MOST_MET: usize = 4096;
const MILLION: u128 = 1_000_000;

pub struct Market {
    pub terms: pb::Market,
    /// Base units that a price is quoted for.
    pub unit: u128,
    /// Bids and asks, each by rank and id. That is the order in which they trade.
    pub queues: [BTreeSet<(u64, u64)>; 2],
}

#[derive(Clone, Copy)]
pub struct Resting {
    order: pb::Order,
    fee_cap: u32,
}

/// What an incoming order would do. The book changes only once the order is known to be accepted.
#[derive(Default)]
struct Plan {
    left: u64,
    stopped: bool,
    trades: Vec<(Resting, u64)>,
    /// What self-trade prevention takes from resting orders.
    shrinks: Vec<(Resting, u64)>,
}

fn sells(order: &pb::Order) -> bool {
    order.side() == Side::Ask
}

fn crosses(taker: &pb::Order, maker: &pb::Order) -> bool {
    taker.price == 0 || if sells(taker) { maker.price >= taker.price } else { maker.price <= taker.price }
}

fn fee(amount: u128, rate: u32) -> u128 {
    (amount * u128::from(rate)).div_ceil(MILLION)
}

impl Market {
    fn amount(&self, price: u64, size: u64) -> u128 {
        u128::from(price) * u128::from(size) / self.unit
    }

    fn fee_cap(&self) -> u32 {
        self.terms.maker_fee.max(self.terms.taker_fee)
    }

    /// Returns the most that a bid can cost, which is when each lot is a trade of its own, unless that overflows.
    fn cost(&self, price: u64, size: u64, fee_cap: u32) -> Option<u64> {
        let each = u128::from(u64::try_from(self.amount(price, self.terms.lot)).ok()?);
        u64::try_from(each + fee(each, fee_cap)).ok()?.checked_mul(size / self.terms.lot)
    }

    /// Returns the asset and the amount that a size of an order locks.
    fn lock(&self, Resting { order, fee_cap }: &Resting, size: u64) -> (u32, u64) {
        if sells(order) {
            return (self.terms.base, size);
        }
        (self.terms.quote, self.cost(order.price, size, *fee_cap).expect("the order was admitted"))
    }
}

impl Exchange {
    pub fn rest(&mut self, order: pb::Order, fee_cap: u32) {
        self.resize(Resting { order: pb::Order { remaining: 0, ..order }, fee_cap }, order.remaining);
    }

    /// Sets the size that rests. An order without any enters the book, and one of size 0 leaves it.
    fn resize(&mut self, mut resting: Resting, size: u64) {
        let (order, market) = (resting.order, self.markets.get_mut(&resting.order.market).expect("it has a market"));
        let ((asset, was), (_, now)) = (market.lock(&resting, order.remaining), market.lock(&resting, size));
        let locked = &mut self.balances.entry((order.account, asset)).or_default().locked;
        *locked = *locked - was + now;
        resting.order.remaining = size;
        self.sums.order(&resting.order, order.remaining);
        let queue = &mut market.queues[usize::from(sells(&order))];
        let place = (if sells(&order) { order.price } else { !order.price }, order.id);
        if size == 0 {
            queue.remove(&place);
            self.orders.remove(&order.id);
            self.owned.remove(&(order.account, order.id));
            self.named.remove(&(order.account, order.client_order_id));
        } else if self.orders.insert(order.id, resting).is_none() {
            queue.insert(place);
            self.owned.insert((order.account, order.id));
            if order.client_order_id != 0 {
                self.named.insert((order.account, order.client_order_id), order.id);
            }
        }
    }

    fn status(&self, market: u32) -> Option<MarketStatus> {
        Some(self.markets.get(&market)?.terms.status())
    }

    pub fn place(&mut self, t: pb::Place) -> Option<()> {
        require(self.status(t.market)? == MarketStatus::Open)?;
        let tif = if t.price == 0 && t.time_in_force() == Tif::Gtc { Tif::Ioc } else { t.time_in_force() };
        let pb::Place { market, account, side, price, size: remaining, client_order_id, .. } = t;
        let post_only = tif == Tif::PostOnly;
        let order = pb::Order { id: 0, market, side, price, account, remaining, client_order_id, post_only };
        require(matches!(tif, Tif::Ioc | Tif::Fok) || !self.named.contains_key(&(account, client_order_id)))?;
        self.enter(order, tif, t.self_trade_prevention(), None)
    }

    pub fn import_order(&mut self, t: pb::ImportOrder) -> Option<()> {
        let pb::ImportOrder { market, account, side, price, size: remaining, client_order_id } = t;
        require(!self.named.contains_key(&(account, client_order_id)))?;
        let order = pb::Order { id: 0, market, side, price, account, remaining, client_order_id, post_only: false };
        self.enter(order, Tif::PostOnly, Stp::Off, None)
    }

    /// Returns the order that a cancel or an amend names. In the history they have no account.
    fn find(&self, account: u64, id: u64, client: u64) -> Option<Resting> {
        let found = *self.orders.get(if id != 0 { &id } else { self.named.get(&(account, client))? })?;
        require(account == 0 || account == found.order.account)?;
        require(self.status(found.order.market)? != MarketStatus::Halted).map(|()| found)
    }

    pub fn cancel(&mut self, t: pb::Cancel) -> Option<()> {
        self.resize(self.find(t.account, t.order_id, t.client_order_id)?, 0);
        Some(())
    }

    /// Returns the number of orders that it has cancelled.
    pub fn cancel_all(&mut self, t: pb::CancelAll) -> Option<u64> {
        let all = self.owned.range((t.account, 0)..=(t.account, u64::MAX));
        let open = all.filter_map(|&(account, id)| self.find(account, id, 0));
        let named: Vec<_> = open.filter(|r| t.market == 0 || t.market == r.order.market).take(MOST_MET).collect();
        named.iter().for_each(|resting| self.resize(*resting, 0));
        require(!named.is_empty()).map(|()| named.len() as u64)
    }

    pub fn amend(&mut self, t: pb::Amend) -> Option<()> {
        let old = self.find(t.account, t.order_id, t.client_order_id)?;
        let (terms, was) = (&self.markets[&old.order.market].terms, old.order);
        let order = pb::Order { price: if t.price == 0 { was.price } else { t.price }, remaining: t.size, ..was };
        require(order != was && order.remaining.is_multiple_of(terms.lot))?;
        if order.price == was.price && order.remaining < was.remaining {
            self.resize(old, order.remaining);
            return Some(());
        }
        require(terms.status() == MarketStatus::Open)?;
        self.enter(order, if was.post_only { Tif::PostOnly } else { Tif::Gtc }, t.self_trade_prevention(), Some(old))
    }

    /// Executes an incoming order, whose `remaining` is its size.
    fn enter(&mut self, order: pb::Order, tif: Tif, stp: Stp, replaces: Option<Resting>) -> Option<()> {
        let market = self.markets.get(&order.market)?;
        let taker = Resting { order: pb::Order { id: self.sequence + 1, ..order }, fee_cap: market.fee_cap() };
        self.known(order.account)?;
        require(order.remaining.is_multiple_of(market.terms.lot) && order.price.is_multiple_of(market.terms.tick))?;
        market.cost(order.price, order.remaining, taker.fee_cap)?; // for an ask too: no bid could pay for it
        let (asset, needed) = market.lock(&taker, order.remaining);
        let freed = replaces.map_or(0, |old| market.lock(&old, old.order.remaining).1);
        let funds = self.available(order.account, asset) + freed;
        require(funds >= needed)?;
        require(tif != Tif::PostOnly || self.makers(market, &order).next().is_none())?;
        let plan = self.plan(market, &order, stp, funds);
        require(tif != Tif::Fok || plan.trades.iter().map(|(_, size)| size).sum::<u64>() == order.remaining)?;
        let rests = plan.left > 0 && !plan.stopped && matches!(tif, Tif::Gtc | Tif::PostOnly);
        require(rests || replaces.is_some() || !plan.trades.is_empty() || !plan.shrinks.is_empty())?;

        replaces.into_iter().for_each(|old| self.resize(old, 0));
        for (maker, size) in plan.shrinks {
            self.resize(maker, maker.order.remaining - size);
        }
        for (maker, size) in plan.trades {
            self.trade(&order, maker, size);
        }
        if rests {
            self.rest(pb::Order { remaining: plan.left, ..taker.order }, taker.fee_cap);
        }
        Some(())
    }

    /// Returns the resting orders that an order crosses, in the order in which they trade.
    fn makers(&self, market: &Market, taker: &pb::Order) -> impl Iterator<Item = Resting> {
        let queue = market.queues[usize::from(!sells(taker))].iter();
        queue.map(|(_, id)| self.orders[id]).take_while(|maker| crosses(taker, &maker.order))
    }

    fn plan(&self, market: &Market, taker: &pb::Order, stp: Stp, funds: u64) -> Plan {
        let (mut plan, mut funds) = (Plan { left: taker.remaining, ..Plan::default() }, u128::from(funds));
        for (met, maker) in self.makers(market, taker).enumerate() {
            if plan.left == 0 || plan.stopped {
                break;
            }
            let (wanted, price, terms) = (plan.left.min(maker.order.remaining), maker.order.price, &market.terms);
            match if maker.order.account == taker.account { stp } else { Stp::Off } {
                _ if met == MOST_MET => plan.stopped = true,
                Stp::CancelNewest => plan.stopped = true,
                stp @ (Stp::CancelOldest | Stp::CancelBoth) => {
                    plan.shrinks.push((maker, maker.order.remaining));
                    plan.stopped = stp == Stp::CancelBoth;
                }
                Stp::Decrement => {
                    plan.shrinks.push((maker, wanted));
                    plan.left -= wanted;
                }
                Stp::Off | Stp::Unspecified => {
                    let mut size = wanted;
                    if taker.price == 0 && !sells(taker) {
                        let before_fee = funds * MILLION / (MILLION + u128::from(terms.taker_fee));
                        size =
                            (wanted / terms.lot).min((before_fee / market.amount(price, terms.lot)) as u64) * terms.lot;
                        funds -= market.amount(price, size) + fee(market.amount(price, size), terms.taker_fee);
                    }
                    plan.trades.extend((size > 0).then_some((maker, size)));
                    (plan.left, plan.stopped) = (plan.left - size, size < wanted);
                }
            }
        }
        plan
    }

    fn trade(&mut self, taker: &pb::Order, maker: Resting, size: u64) {
        let market = &self.markets[&taker.market];
        let (pb::Market { base, quote, maker_fee, taker_fee, .. }, amount) =
            (&market.terms, market.amount(maker.order.price, size));
        let (base, quote) = (*base, *quote);
        let mut sides = [(&maker.order, fee(amount, maker.fee_cap.min(*maker_fee))), (taker, fee(amount, *taker_fee))];
        self.resize(maker, maker.order.remaining - size);
        // Both pay before either is paid, so that a trade with oneself overflows no balance.
        sides.sort_by_key(|(order, _)| sells(order));
        let [(buyer, buyer_fee), (seller, seller_fee)] = sides;
        self.pay(buyer.account, quote, -((amount + buyer_fee) as i128));
        self.pay(seller.account, base, -i128::from(size));
        self.pay(buyer.account, base, size.into());
        self.pay(seller.account, quote, (amount - seller_fee) as i128);
        self.pay(FEES, quote, (buyer_fee + seller_fee) as i128);
    }
}
