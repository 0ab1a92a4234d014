package node

// recovery writes the metrics of what a lost cluster would be recovered from.
func (w writer) recovery(s *source, leads bool) {
	alone := uint64(s.manager.Census.Alone())
	if s.archiveOnly && leads {
		alone = s.machine.Status().Heads.Committed
	}
	w.gauge("da_single_copy_batches", "Sampled batches that one DA provider alone still has, as the leader last saw, "+
		"or all committed batches if the archive is the only copy; 0 on the other replicas.", float64(alone))
	w.flag("da_archive_only", "Whether the archive is the only DA provider, and is not declared replicated.",
		s.archiveOnly)
	if age, known := s.manager.Keeper.BackupAge(); known {
		w.gauge("backup_age_seconds", "Age of the last complete `holdfast backup`, or of the history if "+
			"its lineage has none; only on the leader.", age.Seconds())
	}
	if age, due, known := s.manager.Keeper.CheckpointAge(); known {
		w.gauge("checkpoint_age_seconds", "Age of the newest checkpoint, or of the lineage if it has none; "+
			"only on the leader.", age.Seconds())
		w.flag("checkpoint_due", "Whether the next checkpoint is due and not in the archive yet; only on the leader.", due)
	}
}
