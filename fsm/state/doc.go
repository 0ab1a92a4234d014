// Package state is the state-transition function: a spot exchange with central limit order books in strict price-time
// priority, deterministic to the bit. The same function runs in a replica, in the zkVM guest and in a verifier's tool.
//
//	store := state.NewNative(seed)
//	bid := command.Transition{Kind: command.Place, Market: 1, Account: 8, Side: command.Bid, Price: 105, Size: 4}
//	payload = state.Version2.Apply(store, &bid, &receipt, payload)
//	receipt.Code  // Accepted, or the reason for the rejection
//	receipt.Fills // 4 units at the resting order's price
//
// The package's example runs this, with the transitions that make the market. The example of [Rules.Replay] takes a
// payload to the replica's root.
//
// # Duties of the caller
//
//   - Execute each batch under the [Rules] of its program version: state.Rules(header.ProgramVersion).
//   - Call Store.Err after each Apply, or after each batch. If it is not nil, discard the store's content: a receipt
//     with [StoreFailed] has no meaning. The error is tree.ErrPruned if a partial tree lacks a needed node, and
//     [ErrCorrupt] if no transition can have written a record.
//   - Copy the parts of a [Receipt] that you keep, because Apply reuses Fills and Reductions.
//   - Use a [Store] from one goroutine at a time. Readers use views of the tree, or a [Native] while no goroutine writes
//     it.
//   - After you roll a tree back or load it, make a new [TreeStore] and rebuild its index. For a Native, call
//     [Native.Rewind].
//   - Check authorization. The package trusts the sequencer that an account wants a transition.
//
// # The function
//
// Apply executes one transition on a Store, and fills in a receipt. A rejection is a receipt with a code, never an error,
// and changes nothing. Apply appends the normalised form of an accepted transition to the batch's payload; package command
// lists these forms. Replay executes a payload, and reaches the same state.
//
// The package is pure: it uses no time, randomness, goroutines, I/O or floats, and takes no order from a Go map.
//
// The next four sections are the rules that an independent implementation must follow. The later ones describe this one.
//
// # Keys and values
//
// formats.md has every record's key and value. Keys are prefix-free, and their byte order is the order of all scans.
// The price of a bid is stored as its bitwise complement. So under a market and a side the better price sorts first, and at
// the same price the lower id. This makes key order price-time priority, and the first leaf the best order. Every value has
// one encoding, and reserved bits are zero.
//
// The ids 0 of assets, markets and accounts are reserved. Account 0 collects fees: it has balances but no record, and does
// not trade. An asset's supply is deposits + imports - withdrawals.
//
// # Numbers
//
// Amounts are unsigned 64-bit numbers of an asset's smallest listed unit. Products have 128 bits, and a result that does
// not fit rejects the transition with Overflow. A market's price is quote units for 10^decimals(base) base units. Price is
// a multiple of tick, size a multiple of lot, and tick x lot a multiple of 10^decimals(base). So every quote amount price x
// size / 10^decimals(base) is whole. Rates are millionths (1/100 bp). A fee is quote amount x rate, rounded up, for each
// fill and each side, in quote units.
//
// An ask locks its remaining size. A bid locks, for each lot, the lot's quote amount plus the fee for a fill of that lot
// alone at its fee cap. The fee cap is the higher of the market's two rates when the order was entered. Because fees are
// rounded up, many small fills cost more than one large fill, and this lock covers the most expensive case. If a fill costs
// less than was locked for it, the difference is available again at once. A resting order never pays more than its fee cap,
// even if the market's rates rise.
//
// Conservation: the supply of each asset is the sum of all balances, available and locked, with those of account 0. The
// supply fits into 64 bits, so every balance does too.
//
// # Transitions
//
// Each accepted transition takes the next sequence number, from 1. An order's id is the number of the transition that
// placed it. A cancel-all takes one number for each order, in order of id. An order that would neither trade, nor rest, nor
// remove another one is rejected (NoLiquidity, SelfTrade, InsufficientBalance).
//
//   - Place: a limit order must be funded for the most that it may cost. GTC rests. IOC drops the rest. FOK fills
//     completely or is rejected. Post-only is rejected if it would trade. A market order drops the rest; a market bid takes
//     as many lots at each price as the available balance pays for, with fees.
//   - Self-trade prevention follows the taker's mode: it removes the rest of the taker, or the resting order, or both, or
//     shrinks both by the smaller size. No part of a stopped taker rests. A FOK order does not count on its own account's
//     orders.
//   - No transition touches more than MaxTouched resting orders. The rest of an order is then dropped (a FOK order is
//     rejected). A cancel-all cancels the oldest and counts the others, and the next one continues.
//   - Amend: the same price and a smaller remaining size keep id and priority. Any other change removes the order and
//     enters it as a taker under a new id, post-only if it was. If that is rejected, the order stays as it was.
//   - Deposit: contiguous indices of the L1 queue; creates the account at its first credit. Withdraw: from the available
//     balance; leaves a withdrawal record.
//   - Import*: until EndImport, or until the first order, cancel, amend, deposit, withdrawal or transfer. An imported
//     order must not cross the book.
//   - A halted market refuses everything (a cancel-all over all markets skips it). A cancel-only market accepts cancels,
//     and amends that reduce in place.
//
// Version 2 adds four kinds, and changes no result of the others:
//
//   - Transfer: a positive amount, from one account's available balance to that of another. Either may be account 0.
//   - OpenAccount: an account with an unused id other than 0, for an address other than zero.
//   - Return: consumes a deposit that cannot be credited, because its asset is not registered, has another token,
//     or has too large a supply. It leaves a withdrawal of the amount, unless that is 0, and changes no supply.
//   - InboxExit: consumes an exit request. If the account exists and has the sender's address, its balance of the asset
//     must have nothing locked, and all of it is withdrawn to the sender. Otherwise the request has no other effect.
//
// # L1 queue
//
// A rolling hash over the deposits and exit requests identifies the consumed part of the queue. The L1 contract
// computes the same hash ([InboxHash], [ExitHash], reference/formats.md).
//
// # Indexes and hints
//
// The index has the place of each order by id, the order of each client id, and the orders of each account. It is derived
// from the state, outside the root, and only says where to look. A payload names orders by id. So the guest gets their
// places as hints, encoded as
//
//	count uvarint, then by increasing order id:
//	order - previous order uvarint (the first minus 0) | market*2 + side uvarint | price uvarint
//
// with shortest varints, and nothing after them. A wrong hint makes Replay fail. CollectHints finds the hints by a scan
// over the orders of the batch's pre-version. The witness is recorded by replaying the payload on a fork with a HintIndex,
// as the guest does.
//
// Apply keeps client ids unique among an account's live orders. The guest cannot see them, so Replay accepts a repeated
// one too. A client id then names the live order with the lowest id.
//
// # Two stores
//
// TreeStore keeps the state in a tree, and writes every change at once. It is the reference, and the store of guests and
// verifiers. Native is the store of replicas. It touches no tree, and returns a batch's net changes (Changes), which are
// then applied to one. Both give the same answers, and tests fuzz them against each other. A Native can be rebuilt from a
// version (LoadNative). It goes back by a difference between versions (Rewind), or to the last Changes (Discard).
//
// All records of a Native are in slabs without pointers, and are linked by index. So the garbage collector has nothing to
// scan, and growing copies no records.
//
//   - An order takes one cache line. It is linked in its price's queue and in its account's list, both in order of id, and
//     is found by id and by client id.
//   - A price's level has the sum of its orders (128 bits, for Depth). The levels of a side are in a list, best first, and
//     under a trie over their key's base-64 digits. Nodes exist only where keys differ. So there are fewer nodes than
//     levels for any prices, and at most eleven on any path. Near the best price, where prices are close together, two
//     nodes are a ladder of 4,096 ticks with its bitmaps, and no window has to be chosen or moved. Key = price / tick,
//     complemented for bids.
//   - An account takes two cache lines: its identity and list in the first, its first four balances in the second. Further
//     balances are stored separately (shelf.go).
//   - Tables are extendible hashing over segments of 1,024 places with linear probing; growing splits one segment. Each
//     replica draws a secret seed for their keys. Clients choose accounts and client ids, but without the seed they cannot
//     choose ones that collide. No result depends on the seed.
//   - When a record first changes in a batch, the store saves its old content. Discard restores that. Changes compares with
//     it, and leaves out records that are again as before, and orders that were placed and removed in the batch.
//
// Rewind and Discard restore orders in key order. They find the place of each from the previous one or from the end of the
// queue, whichever is nearer.
//
// # Adding a kind or changing a rule
//
// The results of a released program version never change, so either needs an unreleased version (sync/zkvm, "Adding a
// program version"). Edits that keep all results need none. Tests compare this source with every committed program.
//
//  1. Give the kind the next number, a name and its fields in package command, and raise NewestKind. Use existing fields:
//     the payload's encoding has no bit left for another.
//  2. Add its row to kindSince (rules.go), with the new version. Earlier versions then reject it as Malformed.
//  3. Add its case to dispatch and endsImport (apply.go), and to addsRecord in package fsm if it leaves a record.
//  4. Draw it in internal/flow, with valid and invalid values, and list it under "Transitions" above and in
//     reference/formats.md.
//  5. Teach it to fsm/effects, to rpc/wire, to jepsen/models and to the trading cores (jepsen/engine, rpc/examples).
//
// To change what an existing kind does, branch on e.rules and keep the old branch: old batches are replayed for ever.
//
// # Why not one store
//
// The tree alone would be enough, but each read and write would walk a path of it. Cache misses, not matching, take most of
// a transition's time. So a Native keeps together the records that are used together. With accounts and balances in
// separate tables and slabs, a transition takes half as long again. The levels and their trie take a twentieth of the time.
//
// # Sources
//
// Using key order as priority is this package's own idea. The matching rules are the usual ones of spot exchanges.
// Extendible hashing is Fagin's (1979). The trie is a Patricia tree of higher degree with bitmaps, and the hash is two
// folded multiplications as in wyhash.
package state
