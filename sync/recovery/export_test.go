package recovery

// AgeRefusalsForTest makes the follower's failures to borrow a checkpoint so old that it tries again.
func (f *Follower) AgeRefusalsForTest() {
	for name, at := range f.unusable {
		f.unusable[name] = at.Add(-rereadAfter)
	}
}
