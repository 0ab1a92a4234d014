package config

import (
	"reflect"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// The chain id selects the defaults. A file for a real chain gets production's values without naming them.

// OnRealChain reports whether the configuration anchors on a chain that is not for development.
func (c *Config) OnRealChain() bool { return c.Anchoring() && !layer1.IsDevelopmentChain(c.L1.ChainID) }

// ProductionDefault returns [Default] with the values for a real chain, whose blocks take 12 seconds.
func ProductionDefault() Config {
	c := Default()
	// Each batch fills a storage slot on L1, which costs more than twice the rest of a commit. So fewer batches save
	// more than fuller commits, and a batch gets two of the three minutes after which a transition is sent to L1.
	c.Batches.MaxAge, c.L1.CommitWait = 2*time.Minute, time.Minute
	c.L1.Confirmations, c.L1.PollInterval = 3, 2*time.Second
	c.L1.BlobWait = 3 * time.Minute // of the oldest batch too, so it includes the wait for more batches
	c.ZKVM.RangeAge, c.ZKVM.OverdueAfter = 10*time.Minute, time.Hour
	c.Consistency.VerificationInterval = 12 * time.Second
	// The proven head waits for a range to close and for its proof. Two hours of blocks match HoldfastProofsWaiting,
	// and 4,096 full batches are an hour at 20,000 transitions a second.
	c.Consistency.ToleranceThreshold = Tolerance{Batches: 4096, Blocks: 600}
	return c
}

// defaults returns the values of the keys that a file for this configuration's chain leaves out.
func (c *Config) defaults() Config {
	if c.OnRealChain() {
		return ProductionDefault()
	}
	return Default()
}

// takeChainDefaults gives each key that no source has named the default of the configuration's chain. It runs after all
// sources are read, because any of them may name the chain.
func (d *decoder) takeChainDefaults() {
	general, ofChain := Default(), d.config.defaults()
	for _, key := range Paths() {
		value := valueAt(&ofChain, key)
		if !d.names(key) && !reflect.DeepEqual(value.Interface(), valueAt(&general, key).Interface()) {
			valueAt(d.config, key).Set(value)
		}
	}
}
