package config

import (
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// A configuration can be moved together with the files that it names, because its relative paths begin at its own
// directory.

// eachPath changes every file system path in the configuration.
func (c *Config) eachPath(change func(path string) string) {
	paths := []*string{&c.Node.DataDir, &c.TLS.Directory, &c.ZKVM.CacheDir}
	var endpoints []*Endpoint
	for _, k := range c.L1.keys() {
		paths = append(paths, &k.File, &k.Keystore, &k.Passphrase, &k.TLS)
		endpoints = append(endpoints, &k.Web3Signer, &k.Clef)
	}
	for i := range c.ZKVM.Keys {
		paths = append(paths, &c.ZKVM.Keys[i])
	}
	if !strings.Contains(c.DA.Archive, ":") && !strings.Contains(c.DA.Archive, "//") { // neither a URL nor one without its colon
		paths = append(paths, &c.DA.Archive)
	}
	for _, p := range paths {
		if *p != "" {
			*p = change(*p)
		}
	}
	for i := range c.L1.Endpoints {
		endpoints = append(endpoints, &c.L1.Endpoints[i])
	}
	for i := range c.DA.Beacon {
		endpoints = append(endpoints, &c.DA.Beacon[i])
	}
	for _, e := range append(endpoints, &c.DA.AltDA) {
		if path, ok := strings.CutPrefix(string(*e), "file:"); ok {
			*e = Endpoint("file:" + change(path))
		}
	}
}

// Rebase makes relative paths relative to dir.
func (c *Config) Rebase(dir string) {
	c.eachPath(func(path string) string { return absolute(dir, path) })
}

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// Portable returns a copy for a file in the directory dir. Each path below root becomes relative to dir, so that root
// can be moved.
func (c *Config) Portable(dir, root string) Config {
	out := *c
	out.L1.Endpoints, out.DA.Beacon = slices.Clone(c.L1.Endpoints), slices.Clone(c.DA.Beacon)
	out.ZKVM.Keys = slices.Clone(c.ZKVM.Keys)
	out.eachPath(func(path string) string {
		if within, err := filepath.Rel(root, path); err == nil && filepath.IsLocal(within) {
			if relative, err := filepath.Rel(dir, path); err == nil {
				return relative
			}
		}
		return path
	})
	return out
}

// ArchiveURL returns the URL of the bucket that archives payloads.
func (c *Config) ArchiveURL() string {
	if strings.Contains(c.DA.Archive, ":") {
		return c.DA.Archive
	}
	u := url.URL{Scheme: "file", Path: c.DA.Archive}
	if u.Path == "" { // no mount can be missing inside the data directory
		u.Path, u.RawQuery = filepath.Join(c.Node.DataDir, "archive"), "create_dir=true"
	}
	return u.String()
}

// ArchiveDirectory returns the directory of an archive on the file system, or "" for an object store.
func (c *Config) ArchiveDirectory() string {
	u, err := url.Parse(c.ArchiveURL())
	if err != nil {
		return "" // opening it reports the fault without the URL, which may be signed
	}
	dir, _ := da.ArchiveDirectory(u)
	return dir
}

// keys returns the references of all signers.
func (l *L1) keys() []*Key { return []*Key{&l.SubmitterKey, &l.ProverKey, &l.PublisherKey} }
