package cli

import (
	"cmp"

	"github.com/spf13/cobra"
)

// Trait says how a command uses the context. A command declares its traits with Annotations: Traits(...).
type Trait string

// A command takes one of the first three. Unless it says so, it takes what its parent does, or else the cluster.
const (
	// TakesNothing is for a command that asks no cluster. A wrong context must not stop it.
	TakesNothing Trait = "nothing"
	// TakesCluster fills --endpoints and --credentials.
	TakesCluster Trait = "cluster"
	// TakesL1 also fills the L1, the archive and the signer. It is not for a command that writes a replica's data, nor
	// for one whose L1 is optional, because that would then do something else.
	TakesL1 Trait = "l1"
	// OnlyReads is for a command that changes nothing in the cluster or on L1. Others name the context before they run.
	OnlyReads Trait = "only reads"
)

// takesAnnotation is the key of the annotation that says what a command takes from the context.
const takesAnnotation = "takes"

// Traits returns the annotations of a command with these traits.
func Traits(list ...Trait) map[string]string {
	annotations := map[string]string{}
	for _, t := range list {
		if t == OnlyReads {
			annotations[string(t)] = "yes"
		} else {
			annotations[takesAnnotation] = string(t)
		}
	}
	return annotations
}

// Taken returns what a command takes from the context. Those that cobra adds, such as help, have no annotations.
func Taken(cmd *cobra.Command) Trait {
	return cmp.Or(Trait(cmd.Annotations[takesAnnotation]), TakesNothing)
}
