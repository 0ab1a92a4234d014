package main

import (
	"errors"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

func newVersion(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: noArgs,
		Annotations: traits(takesNothing),
		Long: "Version prints the version of holdfast. With -o json it also lists the versions of the zkVM\n" +
			"program in this build, each with the key under which SP1 proves it.",
		RunE: func(*cobra.Command, []string) error {
			programs, err := builtPrograms()
			if err != nil {
				return err
			}
			info := map[string]any{
				"version": programVersion(), "go": runtime.Version(), "platform": runtime.GOOS + "/" + runtime.GOARCH, "programs": programs,
			}
			return a.print(info, func(w io.Writer) {
				row(w, "holdfast", info["version"], info["go"], info["platform"])
			})
		},
	}
}

// programDocument is a version of the zkVM program in this build.
type programDocument struct {
	Version uint32 `json:"version"`
	SP1Key  string `json:"sp1_key"` // empty until the version is released
}

func builtPrograms() ([]programDocument, error) {
	var programs []programDocument
	for _, v := range zkvm.Versions() {
		key, err := zkvm.SP1Key(v)
		if err != nil && !errors.Is(err, zkvm.ErrNoKey) {
			return nil, err
		}
		programs = append(programs, programDocument{v, key})
	}
	return programs, nil
}

// programVersion returns the version that the linker set, or else the one of the module's build information.
func programVersion() string {
	if version != "" {
		return version
	}
	if bi, ok := debug.ReadBuildInfo(); ok && bi.Main.Version != "" {
		return bi.Main.Version
	}
	return "unknown"
}
