{{- /* `helm upgrade --reuse-values` lacks the values that a release added, so each of those may be nil. */}}

{{- define "holdfast.name" -}}
{{ .Release.Name }}
{{- end }}

{{- define "holdfast.selector" -}}
app.kubernetes.io/name: holdfast
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "holdfast.tag" -}}
{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- /* A label takes 63 characters and no digest, so the version is the longest start of the tag that is a label. */}}
{{- define "holdfast.labels" -}}
{{ include "holdfast.selector" . }}
app.kubernetes.io/version: {{ include "holdfast.tag" . | regexFind `[[:alnum:]]([\w.-]{0,61}[[:alnum:]])?` | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The domain in which pod N is FULLNAME-N. */}}
{{- define "holdfast.domain" -}}
{{ include "holdfast.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- /* What cannot work is refused before anything is installed. */}}
{{- define "holdfast.check" -}}
{{- if not (has (int .Values.replicas) (list 1 3 5)) }}{{ fail "replicas must be 1, 3 or 5" }}{{ end }}
{{- if not (has (int .Values.initialReplicas) (list 1 3 5)) }}{{ fail "initialReplicas must be 1, 3 or 5" }}{{ end }}
{{- if regexFind `^@?sha256:` (include "holdfast.tag" .) }}
{{- fail "image.tag takes a digest after a tag: v1.2.3@sha256:…" }}
{{- end }}
{{- if not (has (.Values.zoneSpread | default "preferred") (list "preferred" "required")) }}
{{- fail "zoneSpread must be preferred or required" }}
{{- end }}
{{- if eq (empty .Values.archive.url) (empty .Values.archive.claim) }}{{ fail "give either archive.url, a bucket, or archive.claim, a volume that all replicas share" }}{{ end }}
{{- if and .Values.l1.endpoints (not .Values.l1.contract) }}{{ fail "l1.contract must be given with l1.endpoints: holdfast contract deploy makes one" }}{{ end }}
{{- if and .Values.serviceMonitor.enabled .Values.tls.enabled (eq .Values.serviceMonitor.credentialsSecret "holdfast-operator-tls") }}{{/* an earlier default, which --reuse-values keeps */}}
{{- fail "serviceMonitor.credentialsSecret would give Prometheus the operator's key: name a secret with the role reader" }}
{{- end }}
{{- if not .Values.envFrom }}{{/* its variables may set any key */}}
{{- $config := include "holdfast.config" (dict "root" . "index" 0) | fromYaml }}
{{- include "holdfast.checkAnchoring" $config }}
{{- include "holdfast.checkRealChain" (dict "root" . "l1" ($config.l1 | default dict)) }}
{{- end }}
{{- end }}

{{- /* Takes a replica's configuration. */}}
{{- define "holdfast.checkAnchoring" -}}
{{- $l1 := .l1 | default dict }}
{{- $zkvm := .zkvm | default dict }}
{{- $proofs := not (has ($zkvm.proofs | default "execution") (list "execution" "development")) }}
{{- if and $l1.endpoints (not $proofs) (not (has (int ($l1.chain_id | default 1337)) (list 1337 31337))) }}
{{- fail (printf "chain %d needs proofs: set config.zkvm as in examples/real-chain.yaml, or l1.chainId to a development chain" (int $l1.chain_id)) }}
{{- end }}
{{- if and $proofs (not (and $zkvm.keys $zkvm.program)) }}
{{- fail "proofs need config.zkvm.keys and config.zkvm.program: see examples/real-chain.yaml" }}
{{- end }}
{{- if and $l1.endpoints (not (and $l1.submitter_key $l1.prover_key)) }}
{{- fail "anchoring needs keys: set l1.keysSecret, or config.l1.submitter_key and config.l1.prover_key" }}
{{- end }}
{{- end }}

{{- /* Takes the root and a configuration's section l1. The replicas check the contract and the other keys. */}}
{{- define "holdfast.checkRealChain" -}}
{{- if and .l1.endpoints (not (has (int (.l1.chain_id | default 1337)) (list 1337 31337))) }}
{{- if not .root.Values.tls.enabled }}
{{- fail "a real chain needs tls.enabled: without it, whoever reaches a pod can withdraw any balance" }}
{{- end }}
{{- /* A cluster that has a history keeps running with plain keys, and `holdfast doctor` fails. */}}
{{- if not .root.Release.IsUpgrade }}
{{- range list .l1.submitter_key .l1.prover_key }}
{{- if or .env .file }}
{{- fail "a real chain needs keystores or external signers instead of plain keys: see examples/real-chain.yaml" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The configuration of one replica; takes the root as .root and the replica's number as .index. */}}
{{- define "holdfast.config" -}}
{{- mustMergeOverwrite (include "holdfast.ownConfig" . | fromYaml) .root.Values.config | toYaml }}
{{- end }}

{{- /* The keys that the chart sets. */}}
{{- define "holdfast.ownConfig" -}}
{{- $root := .root }}
{{- $name := include "holdfast.name" $root }}
{{- $domain := include "holdfast.domain" $root }}
{{- $self := printf "%s-%d" $name .index }}
{{- $tls := $root.Values.tls.enabled }}
{{- $initial := int $root.Values.initialReplicas }}
{{- $join := ge .index $initial }}
{{- /*
A cluster begins when all of a replica's peers are empty, and one that waits to join never says so. So the initial
replicas list only each other. The exception is a single one whose cluster has grown: if it lost its volume, it must
not begin a second cluster.
*/}}
{{- $peers := int $root.Values.replicas }}
{{- if and (not $join) (lt $initial $peers) (not (and (eq $initial 1) $root.Release.IsUpgrade)) }}{{ $peers = $initial }}{{ end }}
node:
  id: {{ $self }}
  cluster: {{ $name }}
  data_dir: /var/lib/holdfast/data
raft:
  bind: :7001
  advertise: {{ $self }}.{{ $domain }}:7001
  insecure: {{ not $tls }}
  join: {{ $join }}
  peers:
  {{- range $i := until $peers }}
    - id: {{ $name }}-{{ $i }}
      address: {{ $name }}-{{ $i }}.{{ $domain }}:7001
      rpc_address: {{ $name }}-{{ $i }}.{{ $domain }}:7101
  {{- end }}
rpc:
  bind: :7101
  advertise: {{ $self }}.{{ $domain }}:7101
http:
  bind: :7201
  tls: {{ $tls }}
  insecure: {{ not $tls }}
{{- if $tls }}
tls:
  directory: /etc/holdfast/tls
{{- end }}
da:
  archive: {{ $root.Values.archive.url | default "/var/lib/holdfast/archive" | quote }}
{{- with $root.Values.l1 }}
{{- if .endpoints }}
l1:
  endpoints: {{ toJson .endpoints }}
  chain_id: {{ int64 .chainId }}
  contract: {{ .contract | quote }}
  {{- if .keysSecret }}
  submitter_key: {env: SUBMITTER_KEY}
  prover_key: {env: PROVER_KEY}
  {{- end }}
{{- end }}
{{- end }}
log:
  format: json
{{- end }}
