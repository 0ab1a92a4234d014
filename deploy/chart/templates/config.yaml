{{- include "holdfast.check" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.name" . }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
  annotations:
    holdfast/initial-replicas: {{ quote .Values.initialReplicas }} # for admission.yaml
data:
{{- range $i := until (int .Values.replicas) }}
  {{ include "holdfast.name" $ }}-{{ $i }}.yaml: |
    {{- include "holdfast.config" (dict "root" $ "index" $i) | nindent 4 }}
{{- end }}
