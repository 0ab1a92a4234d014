{{- /*
The StatefulSet's controller ignores the disruption budget. It replaces a ready pod while one with a lower number is
down, and removes voters when `replicas` falls. These policies make the API server refuse both, whichever command made
the change. A Helm hook would see neither `kubectl` nor a failure during the rollout, and under OrderedReady the first
pod would wait for a majority that is never started.
*/}}

{{- define "holdfast.policyPrefix" -}}
holdfast.{{ .Release.Namespace }}.{{ include "holdfast.name" . }}
{{- end }}

{{- /*
A binding, and the beginning of its policy. Takes the root as .root, the end of the name as .name, and the kind of the
policy's `params` as .params. With Pod the policy runs once for each pod of the release, and refuses if one run does.

Helm must not delete these objects. A rollback to a revision without them would lose them just when it needs them. And
an API server up to at least 1.36 stops refreshing its cache of StatefulSets when the last binding with such a parameter
goes, so that the policy of a later installation would judge stale objects.
*/}}
{{- define "holdfast.policy" -}}
{{- $root := .root }}
{{- $name := printf "%s.%s" (include "holdfast.policyPrefix" $root) .name -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "holdfast.labels" $root | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote $root.Release.Namespace }}}
  paramRef:
    namespace: {{ quote $root.Release.Namespace }}
    parameterNotFoundAction: Allow
    {{- if eq .params "Pod" }}
    selector:
      matchLabels: {{- include "holdfast.selector" $root | nindent 8 }}
      matchExpressions: [{key: statefulset.kubernetes.io/pod-name, operator: Exists}]
    {{- else }}
    name: {{ include "holdfast.name" $root | quote }}
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "holdfast.labels" $root | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  paramKind: {apiVersion: {{ if eq .params "Pod" }}v1{{ else }}apps/v1{{ end }}, kind: {{ .params }}}
{{- end }}

{{- /* An expression for whether the pod in this variable is ready. */}}
{{- define "holdfast.isReady" -}}
{{ . }}.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
{{- end }}

{{- /*
Selects the requests with which the controller deletes a ready pod. The controller's user differs between clusters, but
it never names a propagation policy. `kubectl delete` and the garbage collector always do, so an operator can still
restart or remove all pods.
*/}}
{{- define "holdfast.controllerDeletes" -}}
matchConstraints:
  objectSelector:
    matchLabels: {{- include "holdfast.selector" . | nindent 6 }}
  resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
matchConditions:
  - name: by-the-controller
    expression: "!has(request.options.propagationPolicy)"
  - name: ready
    expression: "{{ include "holdfast.isReady" "oldObject" }}"
  - name: not-yet-deleted
    expression: "!has(oldObject.metadata.deletionTimestamp)"
{{- end }}

{{- if not .Values.externalAdmissionPolicies }}
{{- $name := include "holdfast.name" . }}

{{- /* Helm creates policies last, so they come too late for the upgrade that adds them. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $binding := print (include "holdfast.policyPrefix" .) ".rollout" }}
{{- if and $running (not (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" $binding)) }}
{{- $ready := int $running.status.readyReplicas }}
{{- if and $ready (lt $ready (int $running.spec.replicas)) }}
{{- fail "this upgrade adds the policies that keep the quorum, so every pod must be ready before it" }}
{{- end }}
{{- if lt (int .Values.replicas) (int $running.spec.replicas) }}
{{- fail "this upgrade adds the policies that keep the quorum, so lower replicas only after it" }}
{{- end }}
{{- end }}
# A ready pod is replaced only while all pods are ready. The controller writes its status after each attempt, and then
# tries again. A scale to 0 passes with any count. The pods would not do as parameters: the controller creates a missing
# pod and deletes the next one before the policy could see the new one.
{{ include "holdfast.policy" (dict "root" . "name" "rollout" "params" "StatefulSet") }}
  {{- include "holdfast.controllerDeletes" . | nindent 2 }}
  validations:
    - expression: >-
        params.status.?observedGeneration.orValue(0) == params.metadata.generation &&
        params.status.?readyReplicas.orValue(0) >= params.spec.replicas
      messageExpression: "'the quorum needs ' + oldObject.metadata.name + ' until all pods are known to be ready'"
      reason: Forbidden
---
# The StatefulSet counts a pod as ready until it has stopped, although a drain has already evicted it.
{{ include "holdfast.policy" (dict "root" . "name" "drain" "params" "Pod") }}
  {{- include "holdfast.controllerDeletes" . | nindent 2 }}
  validations:
    - expression: "!(has(params.metadata.deletionTimestamp) && {{ include "holdfast.isReady" "params" }})"
      messageExpression: "'the quorum needs ' + oldObject.metadata.name + ' while ' + params.metadata.name + ' stops'"
      reason: Forbidden
---
# A smaller `replicas` takes away only pods that have left the cluster.
{{ include "holdfast.policy" (dict "root" . "name" "shrink" "params" "Pod") }}
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ quote $name }}]
      # It has a file for each replica, and is applied first. A pod that lost its file could not restart.
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [configmaps]
        resourceNames: [{{ quote $name }}]
  variables:
    - name: before
      expression: "request.kind.kind == 'ConfigMap' ? size(oldObject.data) : oldObject.spec.?replicas.orValue(0)"
    - name: after
      expression: "request.kind.kind == 'ConfigMap' ? size(object.data) : object.spec.?replicas.orValue(0)"
    - name: removesPod # a scale to 0 stops the cluster on purpose
      expression: >-
        0 < variables.after && variables.after < variables.before &&
        int(params.metadata.name.substring(size('{{ $name }}-'))) >= variables.after
    - name: initialReplicas # `kubectl scale` sends no annotations, so it cannot shrink a cluster
      expression: >-
        int(object.metadata.?annotations[?'holdfast/initial-replicas'].orValue(string(variables.before)))
  validations:
    # A replica that was removed from the cluster is not ready. Neither is a voter that is down, and Kubernetes cannot
    # tell the two apart. So the operator also states the removal, by lowering initialReplicas.
    - expression: >-
        !variables.removesPod ||
        (!{{ include "holdfast.isReady" "params" }} && variables.initialReplicas <= variables.after)
      messageExpression: >-
        params.metadata.name + ' may still be a member: run `holdfast cluster members remove`, wait until the pod is ' +
        'not ready, and then lower both replicas and initialReplicas'
      reason: Forbidden
{{- end }}
