package sidecar

// Mode is the part that an engine plays.
type Mode string

// The modes.
const (
	Following Mode = "following" // it attests, and never takes the lease
	Attested  Mode = "attested"
	Checked   Mode = "checked"
)

// Modes returns all modes.
func Modes() []Mode { return []Mode{Following, Attested, Checked} }

func (m Mode) String() string { return string(m) }
