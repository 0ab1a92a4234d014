package root

// The tests stand in for the kubelet: they write a pod's mounts into a directory, and put loopback in place of its
// name.

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// podSpec is the part of a pod that decides what its replica sees.
type podSpec struct {
	Containers []struct {
		Args []string
		Env  []struct {
			Name      string
			ValueFrom struct {
				SecretKeyRef *struct{ Name, Key string } `yaml:"secretKeyRef"`
			} `yaml:"valueFrom"`
		}
		VolumeMounts []struct {
			Name        string
			MountPath   string `yaml:"mountPath"`
			SubPathExpr string `yaml:"subPathExpr"`
		} `yaml:"volumeMounts"`
	}
	Volumes []podVolume
}

type podVolume struct {
	Name      string
	ConfigMap *struct{ Name string } `yaml:"configMap"`
	Secret    *struct {
		Name        string      `yaml:"secretName"`
		DefaultMode os.FileMode `yaml:"defaultMode"`
	}
	Projected struct {
		DefaultMode os.FileMode `yaml:"defaultMode"`
		Sources     []struct {
			Secret struct {
				Name  string
				Items []struct{ Key, Path string }
			}
		}
	}
	CSI *struct {
		Attributes map[string]string `yaml:"volumeAttributes"`
	}
}

// mode returns the permissions of the volume's files. The pod has an fsGroup, so the kubelet lets that group read them.
func (v *podVolume) mode() os.FileMode {
	const unlessGiven, fsGroup = 0o644, 0o440
	switch {
	case v.CSI != nil:
		return fsGroup
	case v.Secret != nil:
		return cmp.Or(v.Secret.DefaultMode, unlessGiven) | fsGroup
	}
	return cmp.Or(v.Projected.DefaultMode, unlessGiven) | fsGroup
}

type mountedFile struct {
	text string
	mode os.FileMode
}

// namespace holds what deploy/manual/operate/deploy.md has an operator create, and runs the pods of a release.
type namespace struct {
	t        *testing.T
	dir      string
	base     int                          // replica N has the ports of init's replica N+1
	objects  map[string]map[string]string // the files of each secret and config map
	stops    []func()                     // of the pods
	settings []string                     // as for --set, for every replica
}

func newNamespace(t *testing.T) *namespace {
	t.Helper()
	n := &namespace{t: t, dir: t.TempDir(), base: basePort(t), objects: map[string]map[string]string{}}
	mustRun(t, "cluster", "tls", "authority", filepath.Join(n.dir, "ca"), "--cluster", "book")
	n.issue("holdfast-operator-tls", "--client", "operator", "--role", "reader,operator")
	for i := range 5 {
		n.issue(fmt.Sprintf("book-%d-tls", i), "--node", fmt.Sprint("book-", i))
	}
	return n
}

// issue makes a secret with credentials. Its files are also in the directory of its name.
func (n *namespace) issue(secret string, flags ...string) {
	out := filepath.Join(n.dir, secret)
	args := append([]string{
		"cluster", "tls", "issue", "--authority", filepath.Join(n.dir, "ca"),
		"--cluster", "book", "--out", out,
	}, flags...)
	if status := run(n.t.Context(), args, io.Discard, n.t.Output()); status != exitcode.OK {
		n.t.Fatalf("%s: status %d", args, status)
	}
	n.objects[secret] = map[string]string{}
	for _, name := range []string{"tls.crt", "tls.key", "ca.crt"} {
		n.objects[secret][name] = n.read(filepath.Join(out, name))
	}
}

func (n *namespace) read(file string) string {
	b, err := os.ReadFile(file)
	if err != nil {
		n.t.Fatal(err)
	}
	return string(b)
}

func (n *namespace) object(name string) map[string]string {
	if n.objects[name] == nil {
		n.t.Fatalf("the pod needs %q, which no page tells to create", name)
	}
	return n.objects[name]
}

// content returns the files of a volume in a pod.
func (n *namespace) content(v *podVolume, pod string) map[string]string {
	switch {
	case v.ConfigMap != nil:
		return n.object(v.ConfigMap.Name)
	case v.Secret != nil:
		return n.object(v.Secret.Name)
	case v.CSI != nil:
		identity := strings.ReplaceAll(v.CSI.Attributes["csi.cert-manager.io/uri-sans"], "${POD_NAME}", pod)
		return n.object(strings.TrimPrefix(identity, "holdfast://book/node/") + "-tls")
	}
	files := map[string]string{}
	for _, source := range v.Projected.Sources {
		for _, item := range source.Secret.Items {
			files[item.Path] = n.object(source.Secret.Name)[item.Key]
		}
	}
	return files
}

// install creates a release's config map, and returns its pod and the number of replicas.
func (n *namespace) install(r release) (spec *podSpec, replicas int) {
	var configs struct{ Data map[string]string }
	var set struct {
		Spec struct {
			Replicas int
			Template struct{ Spec podSpec }
		}
	}
	r.decode(n.t, "ConfigMap", &configs)
	r.decode(n.t, "StatefulSet", &set)
	n.objects["book"] = configs.Data
	return &set.Spec.Template.Spec, set.Spec.Replicas
}

// mounted returns the files that the replica of a pod sees, by path.
func (n *namespace) mounted(spec *podSpec, pod string) map[string]mountedFile {
	files := map[string]mountedFile{}
	for _, m := range spec.Containers[0].VolumeMounts {
		sub := strings.ReplaceAll(m.SubPathExpr, "$(POD_NAME)", pod)
		for i := range spec.Volumes {
			if spec.Volumes[i].Name != m.Name {
				continue
			}
			for name, text := range n.content(&spec.Volumes[i], pod) {
				if rest, ok := strings.CutPrefix(name, sub); ok {
					files[path.Join(m.MountPath, rest)] = mountedFile{text, spec.Volumes[i].mode()}
				}
			}
		}
	}
	return files
}

// address returns the address on loopback of replica i's port 7001, 7101 or 7201.
func (n *namespace) address(i, port int) string {
	return fmt.Sprint("127.0.0.1:", n.base+port-7000+i)
}

// start runs the replica of pod i until the test ends. A directory stands in for the archive.
func (n *namespace) start(spec *podSpec, i int) {
	pod := fmt.Sprint("book-", i)
	home := filepath.Join(n.dir, pod)
	files, config := n.mounted(spec, pod), strings.ReplaceAll(spec.Containers[0].Args[2], "$(POD_NAME)", pod)
	for name, f := range files {
		if name == config {
			f.text = n.onLoopback(f.text, i)
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(home+name), 0o700),
			os.WriteFile(home+name, []byte(f.text), 0o600), os.Chmod(home+name, f.mode)); err != nil {
			n.t.Fatal(err)
		}
	}
	for _, e := range spec.Containers[0].Env {
		if ref := e.ValueFrom.SecretKeyRef; ref != nil {
			n.t.Setenv(e.Name, n.object(ref.Name)[ref.Key])
		}
	}
	n.stops = append(n.stops, runNode(n.t, home+config, filepath.Join(home, "data"), n.overrides()...))
}

// overrides returns the keys that every replica gets on top of its file, as for --set.
func (n *namespace) overrides() []string {
	return append([]string{
		"da.archive=file://" + filepath.Join(n.dir, "archive") + "?create_dir=true", "disk.slow_limit=1m",
		"raft.heartbeat_timeout=2s", "raft.election_timeout=2s", // no elections because a machine is busy
	}, n.settings...)
}

// mustPassDoctor runs `doctor --production` as in the pod book-0, with the settings that runNode gave its replica.
func (n *namespace) mustPassDoctor() {
	n.t.Helper()
	home := filepath.Join(n.dir, "book-0")
	args := []string{"doctor", "--production", "--config", home + "/etc/holdfast/config/book-0.yaml"}
	fromRunNode := []string{"l1.poll_interval=100ms", "disk.hang_limit=1m", "node.data_dir=" + home + "/data"}
	for _, setting := range append(fromRunNode, n.overrides()...) {
		args = append(args, "--set", setting)
	}
	if report, status, text := runJSON(n.t, args...); status != exitcode.OK {
		n.t.Errorf("doctor: %s%v", text, report)
	}
}

// awaitReady waits until the readiness probe of pod i, which has no TLS, gives this result.
func (n *namespace) awaitReady(i int, want bool) {
	n.t.Helper()
	eventuallyHolds(n.t, fmt.Sprintf("book-%d's readiness is %t", i, want), func() bool {
		return (pageText(n.t, n.address(i, 7201), "/readyz") == "ok\n") == want
	})
}

// onLoopback moves the addresses and files of pod i's configuration to this machine.
func (n *namespace) onLoopback(config string, i int) string {
	moves := []string{"/etc/holdfast", fmt.Sprint(n.dir, "/book-", i, "/etc/holdfast")}
	for _, port := range []int{7001, 7101, 7201} {
		moves = append(moves, fmt.Sprint("bind: :", port), "bind: "+n.address(i, port))
		for j := range 5 {
			moves = append(moves, fmt.Sprintf("book-%d.book.rollup.svc:%d", j, port), n.address(j, port))
		}
	}
	return strings.NewReplacer(moves...).Replace(config)
}
