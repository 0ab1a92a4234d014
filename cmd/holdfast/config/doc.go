// Package config is the configuration of a Holdfast replica: one YAML file, environment variables that override it, and
// flags that override both.
//
//	cfg, err := config.Load(config.Sources{
//		Env: []string{"HOLDFAST_NODE_ID=node2", "HOLDFAST_BATCHES_MAX_AGE=5s"},
//		Set: []string{"batches.max_age=250ms"},
//	})
//	cfg.Node.ID, cfg.Batches.MaxAge // node2, 250ms
//
// The package's example runs this. Without any source the result is a single replica on loopback without L1.
//
// # Duties of the caller
//
//   - Show the whole error of [Load]. It is a [*FaultsError] with all faults at once, each with its key.
//     Unknown keys, misspelt variables, keys without a value and an empty file are faults.
//   - Show the warnings ([Sources.Warn]): for example of HOLDFAST_ variables that resemble no key.
//   - Call [Config.Validate] on a configuration that was built or changed in code.
//   - Show people only [Config.Masked] or [Config.YAML], which hide the access keys in URLs.
//
// # Values
//
// The environment variable HOLDFAST_A_B_C overrides the value at path a.b.c, and so does a Set of "a.b.c=value". Lists have the
// form [x, y]. Durations and numbers of bytes may have the usual units. Relative paths begin at the file's directory, or without
// a file at the working directory.
//
// The configuration never holds a secret key. It names the key's place, such as {file: PATH} or {env: NAME}; see [Key]. URLs of
// L1 endpoints often contain an access key, so they may be given as "env:NAME" or "file:PATH".
//
// The comments of the sections and their keys are the text of deploy/manual/reference/configuration.md. `go generate`
// writes that page.
package config

//go:generate go test -count=1 -run TestConfigurationPage . -update
