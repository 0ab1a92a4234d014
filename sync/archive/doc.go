// Package archive has the formats of what the archive holds besides payloads: [Checkpoints], high-water marks ([Mark]),
// the leader's decisions, lineage notices ([Board]), the audit trail, backups ([MakeBackup]), and each batch's annex and L1
// transactions. It also finds old batches there ([Catalog]), and those of withdrawals ([Claims]). The store itself is a da.Archive.
//
//	manifest, moved, err := archive.NewCheckpoints(store).Create(ctx, archive.Source{Snapshot: snapshot})
//
// The names of these objects, and of a recovery's offers, are:
//
//	checkpoints/<lineage>-<batch, 16 hex digits>-<index, 16 hex digits>.json
//	chunks/<first byte>/<SHA-256>
//	anchorings/<first byte>/<header hash>
//	annexes/<first byte>/<hash of the header without its lineage and its parent hash>
//	audit/<lineage>/<number of the last entry, 20 digits>.jsonl
//	backups/<lineage>
//	catalogued/<chain id>-<contract>
//	claims/<batch, 20 digits>-<SHA-256>
//	decisions/<lineage>/<term, 16 hex digits>
//	lineages/<chain id>-<contract>/<lineage>
//	marks/<lineage>/<term, 16 hex digits>
//	offers/<lineage>/offer
//	offers/<lineage>/taken-<name of a voter in hex digits>
//	pins/<name of a checkpoint>
//	pruned/<batch, 20 digits>-<header hash>
//	recovered/<name as of a checkpoint>.json
//
// # Checkpoints
//
// A checkpoint is a Raft snapshot in the archive: chunks named by their SHA-256, and a manifest in JSON, written last. The
// content decides where chunks are cut (after Muthitacharoen et al., LBFS, 2001, with the gear hash of Xia et al.).
// So an interrupted transfer resumes where it stopped, and a checkpoint writes only the chunks that the archive lacks. It reads
// those that are there, and writes damaged ones again.
//
// Any number of processes may make and read checkpoints of an archive at the same time, for example a node and a command next to
// it. None of them can prune meanwhile (da.Archive.Hold). An object store has no such lock. There a checkpoint that is made
// during pruning may lack a chunk in the end. Then the writer or the pruner, whichever finishes last, removes it, and the next
// checkpoint replaces it. A reader of a checkpoint that is pruned finds a chunk missing. Clusters may share a bucket, because
// names are unique there. Pruning keeps the same number of checkpoints for each lineage.
package archive
