package root

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

const (
	onAVolume = "archive: {claim: archive}"
	// releasedValues removes the values that release 0.2.0 lacked, as `helm upgrade --reuse-values` does.
	releasedValues = `{tls: {volume: null}, serviceMonitor: {job: null}, extraVolumes: null,
  extraVolumeMounts: null, sidecars: null, serviceAccountName: null, podLabels: null, zoneSpread: null,
  externalAdmissionPolicies: null}`
)

func chartExample(t *testing.T, name string) string {
	t.Helper()
	return string(readDeploy(t, "chart/examples/"+name+".yaml"))
}

func mustRender(t *testing.T, values ...string) release {
	t.Helper()
	r, err := render(t, false, values...)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// form starts the pods of a release, adds those that wait to join, and returns once all vote under one leader.
// It calls only book-0, as through `kubectl port-forward`. flags are those of every command.
func (n *namespace) form(r release, initial int) (flags []string) {
	spec, replicas := n.install(r)
	for i := range replicas {
		n.start(spec, i)
	}
	flags = []string{"--endpoints", n.address(0, 7101)}
	if strings.Contains(n.objects["book"]["book-0.yaml"], "directory: /etc/holdfast/tls") {
		flags = append(flags, "--credentials", n.dir+"/holdfast-operator-tls")
	}
	command := func(args ...string) map[string]any { return mustRun(n.t, append(args, flags...)...) }
	command("cluster", "members", "list", "--wait", "1m")
	for i := initial; i < replicas; i++ {
		command("cluster", "members", "add", fmt.Sprint("book-", i), n.address(i, 7001), "--promote")
	}
	if members := command("cluster", "members", "list", "--wait", "1m")["members"].([]any); len(members) != replicas {
		n.t.Errorf("%d replicas, but the members are %v", replicas, members)
	}
	if replicas > 1 {
		command("cluster", "leader", "transfer")
	}
	return flags
}

// Each documented form of the chart starts and elects a leader.
func TestChartElectsALeader(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		initial int
		values  []string
	}{
		"own keys":     {3, []string{"{archive: {url: 's3://book?region=eu-west-1'}}"}},
		"cert-manager": {3, []string{onAVolume, chartExample(t, "cert-manager")}},
		"released values": {3, []string{
			onAVolume, releasedValues,
			"{serviceMonitor: {enabled: true}, config: {batches: {max_age: 2s}}}",
		}},
		"one":           {1, []string{onAVolume, "replicas: 1"}},
		"one and two":   {1, []string{onAVolume, "initialReplicas: 1"}},
		"three and two": {3, []string{onAVolume, "{replicas: 5, tls: {enabled: false}}"}},
		"five":          {5, []string{onAVolume, "{replicas: 5, initialReplicas: 5}"}},
	} {
		t.Run(name, func(t *testing.T) { newNamespace(t).form(mustRender(t, c.values...), c.initial) })
	}
}

// With the example for a real chain, the replicas accept SP1's key and their keystores, commit a batch on a chain with
// that id, and pass `doctor --production`. They come back after the loss of all volumes.
func TestChartAnchorsOnARealChain(t *testing.T) {
	key := sp1KeyFile(t, "v6.1.0")
	chain := startChain(t, embedded.Config{
		ChainID: 11155111, Interval: 100 * time.Millisecond,
		SafeDepth: 2, FinalizedDepth: 4,
	})
	c := &realChain{
		Chain: chain, t: t, l1: []string{"--l1", chain.URL(), "--chain-id", "11155111"},
		proofs: []string{"--proofs", "sp1", "--proof-key", key},
	}
	contract := mustRun(t, c.contract("deploy", "--verifier", c.deployVerifier()["adapter"].(string), "--off-chain-data",
		"--submitter", devAddress(0), "--prover", devAddress(1), "--guardian", devAddress(3))...)["contract"]
	n := newNamespace(t)
	n.objects["book-proof-keys"] = map[string]string{"groth16_vk.bin": n.read(key)}
	n.issue("sequencer", "--client", "sequencer", "--role", "sequencer")
	n.objects["book-l1-keys"] = map[string]string{
		"submitter.json": string(testdata.Keystore(embedded.DevKey(0), "secret")),
		"prover.json":    string(testdata.Keystore(embedded.DevKey(1), "secret")),
		"passphrase":     "secret",
	}
	r := mustRender(t, chartExample(t, "real-chain"),
		fmt.Sprintf("l1: {endpoints: [%q], contract: %q}", chain.URL(), contract),
		fmt.Sprintf("archive: {url: %q}", filepath.Join(n.dir, "archive")))
	n.settings = []string{"batches.max_age=12s", "l1.commit_wait=0s"} // the shortest waits that a real chain allows
	flags := n.form(r, 3)
	mustRun(t, slices.Concat([]string{
		"market", "asset", "register", "--asset", "1", "--token", "eth",
		"--decimals", "9",
	},
		flags, []string{"--credentials", n.dir + "/sequencer"})...)
	mustRun(t, append([]string{"batch", "synchronize", "--until", "committed"}, flags...)...)
	n.mustPassDoctor()

	// The operator's machine has the ConfigMap, and none of the pods' files.
	for i, stop := range n.stops {
		stop()
		if err := os.RemoveAll(filepath.Join(n.dir, fmt.Sprint("book-", i))); err != nil {
			t.Fatal(err)
		}
	}
	config, text := filepath.Join(n.dir, "book-0.yaml"), strings.ReplaceAll(n.objects["book"]["book-0.yaml"], "/var/lib/holdfast", n.dir)
	if err := os.WriteFile(config, []byte(n.onLoopback(text, 0)), 0o600); err != nil {
		t.Fatal(err)
	}
	mustRun(t, "recover", "--config", config, "--key-file", writeKey(t, embedded.DevKey(3)), "--accept-data-loss")
	assets := mustRun(t, append([]string{"market", "asset", "list"}, n.form(r, 3)...)...)["assets"].([]any)
	if len(assets) != 1 {
		t.Errorf("the recovered cluster has the assets %v", assets)
	}
}

// The admission policy lets `replicas` fall only for pods that are not ready. So a removed replica must stop being
// ready. The others then restart with the smaller release, as the manual has it.
func TestChartShrinks(t *testing.T) {
	t.Parallel()
	const plaintext = "tls: {enabled: false}"
	n := newNamespace(t)
	flags := n.form(mustRender(t, onAVolume, plaintext, "{replicas: 5, initialReplicas: 5}"), 5)
	command := func(args ...string) map[string]any { return mustRun(t, append(args, flags...)...) }
	command("cluster", "leader", "transfer", "--member", "book-0")
	for _, i := range []int{4, 3} {
		n.awaitReady(i, true)
		command("cluster", "members", "remove", fmt.Sprint("book-", i))
		n.awaitReady(i, false)
	}
	n.stops[4]()
	n.stops[3]()
	spec, _ := n.install(mustRender(t, onAVolume, plaintext))
	for i := 2; i >= 0; i-- {
		n.stops[i]()
		n.start(spec, i)
		n.awaitReady(i, true)
	}
	if members := command("cluster", "members", "list", "--wait", "1m")["members"].([]any); len(members) != 3 {
		t.Errorf("the members are %v", members)
	}
}

// A replica sees one private key, and nothing names the operator's, also with the values that release 0.5.0 had.
func TestChartGivesEachPodItsOwnKey(t *testing.T) {
	n := newNamespace(t)
	const monitor = "serviceMonitor: {enabled: true}"
	for _, values := range []string{
		"{}", "tls: {ownKeyOnly: false, operatorSecret: holdfast-operator-tls}", chartExample(t, "cert-manager"),
	} {
		r := mustRender(t, onAVolume, monitor, values)
		spec, replicas := n.install(r)
		for i := range replicas {
			pod := fmt.Sprint("book-", i)
			var keys []string
			for _, f := range n.mounted(spec, pod) {
				if strings.Contains(f.text, "PRIVATE KEY") {
					keys = append(keys, f.text)
				}
			}
			if !slices.Equal(keys, []string{n.objects[pod+"-tls"]["tls.key"]}) {
				t.Errorf("%s sees %d keys, or not its own, with %s", pod, len(keys), values)
			}
		}
		if strings.Contains(fmt.Sprint(r), "holdfast-operator-tls") {
			t.Errorf("the operator's secret is used with %s", values)
		}
	}
}

// A replica that began alone must not begin again by itself when its cluster has grown.
func TestChartRemembersThatOneReplicaHasGrown(t *testing.T) {
	r, err := render(t, true, onAVolume, "initialReplicas: 1")
	if err != nil {
		t.Fatal(err)
	}
	n := &namespace{t: t, objects: map[string]map[string]string{}}
	n.install(r)
	if first := n.objects["book"]["book-0.yaml"]; !strings.Contains(first, "id: book-2") {
		t.Errorf("book-0 does not list the others:\n%s", first)
	}
}

// Values end up where Kubernetes and the Prometheus operator read them.
func TestChartPassesValuesOn(t *testing.T) {
	const (
		pod     = "$.spec.template"
		metrics = "$.spec.ingress[2].from[0]"
		version = "$.metadata.labels.'app.kubernetes.io/version'"
		spread  = pod + ".spec.topologySpreadConstraints[0].whenUnsatisfiable"
	)
	pinned := "v1.2.3@sha256:" + strings.Repeat("a", 64)
	for _, c := range []struct{ values, kind, path, want string }{
		{"serviceAccountName: book", "StatefulSet", pod + ".spec.serviceAccountName", "book"},
		{"image: {tag: " + pinned + "}", "StatefulSet", pod + ".spec.containers[0].image", "holdfast:" + pinned},
		{"image: {tag: " + pinned + "}", "StatefulSet", version, "v1.2.3"},
		{"image: {tag: " + strings.Repeat("a", 62) + "-b}", "StatefulSet", version, strings.Repeat("a", 62)},
		{releasedValues, "StatefulSet", spread, "ScheduleAnyway"},
		{"zoneSpread: required", "StatefulSet", spread, "DoNotSchedule"},
		{releasedValues, "ValidatingAdmissionPolicyBinding", "$.spec.validationActions", "[Deny]"},
		{"podLabels: {team: a}", "StatefulSet", pod + ".metadata.labels.team", "a"},
		{"sidecars: [{name: da, image: da}]", "StatefulSet", pod + ".spec.containers[*].name", "[holdfast da]"},
		{
			"serviceMonitor: {enabled: true, job: a}", "ServiceMonitor",
			"$.spec.endpoints[0].relabelings", "[map[replacement:a targetLabel:job]]",
		},
		{"tls: {enabled: true}", "NetworkPolicy", metrics, "map[namespaceSelector:map[]]"},
		{
			"tls: {enabled: false}", "NetworkPolicy", metrics + ".podSelector.matchExpressions[0].values",
			"[prometheus prometheus-agent]",
		},
		{"tls: {enabled: false}", "NetworkPolicy", "$.spec.ingress[1].ports[*].port", "[rpc http]"},
		{
			"{tls: {enabled: false}, networkPolicy: {monitoring: [{podSelector: {}}]}}",
			"NetworkPolicy", metrics, "map[podSelector:map[]]",
		},
	} {
		var got any
		path, err := yaml.PathString(c.path)
		if err == nil {
			err = path.Read(strings.NewReader(mustRender(t, onAVolume, c.values)[c.kind]), &got)
		}
		if err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%s: %s is %v, want %s: %v", c.values, c.path, got, c.want, err)
		}
	}
}

// The chart refuses what no replica would start with, and names what is missing.
func TestChartRefuses(t *testing.T) {
	const l1 = "l1: {endpoints: ['https://l1.example'], contract: '0x11', keysSecret: keys}"
	const proofs = "config: {zkvm: {proofs: sp1, keys: [k], program: [{version: 2}]}}"
	for want, values := range map[string][]string{
		"give either archive":     {},
		"replicas must be":        {onAVolume, "replicas: 4"},
		"l1.contract must be":     {onAVolume, l1, "l1: {contract: ''}"},
		"chain 1 needs proofs":    {onAVolume, l1},
		"need config.zkvm.keys":   {onAVolume, l1, "config: {zkvm: {proofs: sp1}}"},
		"needs tls.enabled":       {onAVolume, l1, proofs, "tls: {enabled: false}"},
		"needs keystores or":      {onAVolume, l1, proofs},
		"a digest after a tag":    {onAVolume, "image: {tag: 'sha256:11'}"},
		"zoneSpread must be":      {onAVolume, "zoneSpread: always"},
		"anchoring needs keys":    {onAVolume, l1, "l1: {chainId: 1337, keysSecret: ''}"},
		"Prometheus the operator": {onAVolume, "serviceMonitor: {enabled: true, credentialsSecret: holdfast-operator-tls}"},
	} {
		if _, err := render(t, false, values...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	if _, err := render(t, true, onAVolume, l1, proofs); err != nil {
		t.Errorf("the upgrade of a cluster with plain keys: %v", err)
	}
	mustRender(t, onAVolume, l1, "l1: {chainId: 31337}")
	mustRender(t, onAVolume, l1, "envFrom: [{configMapRef: {name: proofs}}]") // HOLDFAST_ZKVM_PROOFS may be there
}
