package proof

// OnChain has the values with which the verifier of one version is created on L1. Like a key, they are published values
// alone.
type OnChain struct {
	Version
	Words     [][32]byte // the key's points, as the pairing precompile takes them
	Root      [32]byte   // SP1 v6's root of verifying keys, RISC Zero's control root; zero of the others
	ControlID [32]byte   // RISC Zero's, as its makers write it; zero of the others
}

// OnChain lists the versions that the key is of, oldest first. The key must be a published one.
func (k Key) OnChain() ([]OnChain, error) {
	p, of, err := k.read()
	if err != nil {
		return nil, err
	}
	out := make([]OnChain, len(of))
	for i := range of {
		out[i] = of[i].onChain(&p)
	}
	return out, nil
}

func (r *release) onChain(key *points) OnChain {
	v := OnChain{Version: r.Version, Words: key.words(), Root: r.root}
	if r.layout == layoutRISC0 {
		v.ControlID = bn254ControlID()
	}
	return v
}
