// Package solvency compares, for each asset, what the contract can pay with what the rollup owes, and the two
// registries of assets with each other. Replicas and watchers run the same comparison. A [ChangeWatch] reports each
// change of the roles and programs that decide over that money.
//
//	monitor := solvency.NewMonitor(solvency.Config{Rollup: machine, Client: client, Contract: address})
//	go monitor.Run(ctx, time.Second)
//	finding, detail := monitor.Report().Verdict()
//
// At one L1 block, and for a state that extends the last batch that this block had verified, it requires
//
//	min(held, the token's balance / 10^scale) >= supply + unclaimed withdrawals + unconsumed deposits - released
//
// where released is what exits and refunds have paid after a freeze. The state is that of the newest sealed batch,
// which warns before L1 has verified anything wrong; the report also has the sum for the verified batch.
//
// The verdict is local. It is not in the Raft log, so it needs no minimum version and no leader, and nothing halts on
// it: a halt of anchoring would turn a shortfall into a freeze.
//
// # Why timing raises no false alarm
//
// A deposit moves from the queue into the supply, and a withdrawal from the supply to the unclaimed ones, without
// changing the sum. So any state gives the same sum, provided that it extends L1's verified batch and that its part of
// the queue is L1's; both are checked by hash. All of L1 is read at one block, which must still be canonical
// afterwards. An endpoint whose backends are on different forks could still mix two blocks, so a new shortfall is
// reported only after a second reading, with a recount, has found it too. If a comparison fails, the last report stands
// for half a minute, and then the verdict is unknown, with the reason. A known shortfall stays.
//
// # Why a poll's cost does not grow
//
// The first comparison counts: it reads every withdrawal from the state, and asks the contract which are claimed, 2,048
// in a request. That needs only the newest block's state, and no old logs, which providers prune or serve ten blocks at
// a time. The count yields the sum of all deposits ever made, because the contract keeps
//
//	held = deposits + funded - claimed - released.
//
// Later polls add the new deposits, which the queue's rolling hash proves complete, and solve the same equation for
// claimed. Following the Claimed events instead would raise a false alarm whenever an endpoint left one out. A poll
// costs a few requests, however many tokens are listed, and time in proportion to the assets, the new withdrawals and
// the unverified deposits. [Monitor.Recount] counts again, and trusts nothing from earlier polls.
package solvency
