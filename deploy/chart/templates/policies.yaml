# No more than one replica is taken away at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "holdfast.name" . }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "holdfast.selector" . | nindent 6 }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "holdfast.name" . }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "holdfast.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "holdfast.selector" . | nindent 14 }}
      ports: [{port: raft}, {port: rpc}]
    {{- with .Values.networkPolicy.clients }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: rpc}{{ if not $.Values.tls.enabled }}, {port: http}{{ end }}]
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - from:
      {{- range . }}
        - {{- toYaml . | nindent 10 }}
        {{- if and (not $.Values.tls.enabled) (eq (toJson .) `{"namespaceSelector":{}}`) }}
          # Without TLS this port serves the whole API to whoever reaches it.
          podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [prometheus, prometheus-agent]}
        {{- end }}
      {{- end }}
      ports: [{port: http}]
    {{- end }}
{{- end }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "holdfast.name" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "holdfast.selector" . | nindent 6 }}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.serviceMonitor.job }}
      relabelings:
        - {targetLabel: job, replacement: {{ quote . }}}
      {{- end }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ .Values.serviceMonitor.credentialsSecret }}, key: ca.crt}}
        cert: {secret: {name: {{ .Values.serviceMonitor.credentialsSecret }}, key: tls.crt}}
        keySecret: {name: {{ .Values.serviceMonitor.credentialsSecret }}, key: tls.key}
        insecureSkipVerify: true # certificates name replicas, not hosts; the authority in ca.crt signed this client's
      {{- end }}
{{- end }}
