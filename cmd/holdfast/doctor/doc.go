// Package doctor checks everything that a replica needs, before it starts and while it runs: its disk, ports and certificate,
// L1 with the contract and the accounts, the DA providers, and the other members. It is the command `holdfast doctor`.
//
//	for _, f := range doctor.Run(ctx, doctor.Options{Config: &cfg, Limit: time.Minute}) {
//		if f.State == doctor.Wrong {
//			fmt.Println(f.Check, f.Found, f.Next)
//		}
//	}
//
// The package's example runs this.
//
// # How it checks
//
// [Run] has two rounds, and Options.Limit bounds each. The first looks at the data directory and asks the replicas for their
// state, because the other checks depend on both: a port in use is no fault while this replica runs. The second checks all parts
// at the same time. A part that hangs becomes a finding, and Run does not wait for it.
//
// Each part is checked by the code that a replica itself uses for it. A check writes a small file to the data directory and a
// small object to the archive, and removes both. It writes nothing to a data directory that a replica uses.
package doctor
