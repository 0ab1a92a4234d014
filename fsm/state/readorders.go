package state

// AscendAccountOrders calls fn for an account's resting orders with ids above after, sorted by id, until fn returns false.
// It finds the first one at once if after is 0 or still rests. Otherwise it walks past the older ones.
func AscendAccountOrders(n *Native, account, after uint64, fn func(k OrderKey, o Order) bool) {
	if n.err != nil {
		return
	}
	owner := n.accounts.find(account)
	if owner == 0 {
		return
	}
	i := n.order(after)
	if i == 0 || n.orders.at(i).owner != owner {
		i = n.accounts.slab.at(owner).list.first
	}
	for ; i != 0; i = n.orders.at(i).links[inAccount].next {
		if n.orders.at(i).id <= after {
			continue
		}
		if k, o, _ := n.resting(i); !fn(k, o) {
			return
		}
	}
}
