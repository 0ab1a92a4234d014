use crate::pb;

/// The two checksums of a state. Tell it of every change of a resting order and of a balance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sums {
    orders: u64,
    funds: u64,
}

impl Sums {
    /// Notes that an order's remaining size has changed from `before` to `order.remaining`. Either may be 0.
    pub fn order(&mut self, order: &pb::Order, before: u64) {
        let side = u64::from(order.side() == pb::Side::Ask);
        let weight = weight(1, &[order.market.into(), side, order.price, order.account, order.client_order_id]);
        self.orders = self.orders.wrapping_add(weight.wrapping_mul(order.remaining.wrapping_sub(before)));
    }

    /// Notes that a balance has changed. A balance includes what orders have locked.
    pub fn balance(&mut self, account: u64, asset: u32, before: u64, after: u64) {
        let weight = weight(2, &[account, asset.into()]);
        self.funds = self.funds.wrapping_add(weight.wrapping_mul(after.wrapping_sub(before)));
    }

    /// Returns both checksums.
    pub fn both(&self) -> pb::Checksums {
        pb::Checksums { orders: self.orders, funds: Some(self.funds) }
    }

    /// Returns the checksum of an engine that keeps no balances.
    pub fn orders_only(&self) -> pb::Checksums {
        pb::Checksums { orders: self.orders, funds: None }
    }
}

fn weight(kind: u64, fields: &[u64]) -> u64 {
    let mix = |hash: u64, field: &u64| {
        let hash = (hash ^ field).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        hash ^ (hash >> 32)
    };
    fields.iter().fold(kind, mix) | 1
}
