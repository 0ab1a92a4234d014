{{- $name := include "holdfast.name" . }}
{{- $tlsFiles := list "tls.crt" "tls.key" "ca.crt" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
  annotations:
    holdfast/initial-replicas: {{ quote .Values.initialReplicas }} # for admission.yaml
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  # All start at once, since none is ready without a majority. An update then waits only for the pods with higher
  # numbers, and admission.yaml makes it wait for the others.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Without this, a deleted pod with a low number returns with the old template, and no update could repair it.
    rollingUpdate: {partition: 0}
  selector:
    matchLabels: {{- include "holdfast.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "holdfast.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ include (print $.Template.BasePath "/config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
        {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "holdfast.selector" . | nindent 18 }}
        {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "holdfast.selector" . | nindent 20 }}
        {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          {{- if eq (.Values.zoneSpread | default "preferred") "required" }}
          whenUnsatisfiable: DoNotSchedule
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          nodeTaintsPolicy: Honor # a zone counts only if a replica may run there
          labelSelector:
            matchLabels: {{- include "holdfast.selector" . | nindent 14 }}
      containers:
        - name: holdfast
          image: "{{ .Values.image.repository }}:{{ include "holdfast.tag" . }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [node, --config, /etc/holdfast/config/$(POD_NAME).yaml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For commands in a pod without TLS: they ask this replica, which forwards calls that only the leader answers.
            - name: HOLDFAST_ENDPOINTS
              value: $(POD_NAME).{{ include "holdfast.domain" . }}:7101
            {{- with .Values.l1.keysSecret }}
            - name: SUBMITTER_KEY
              valueFrom: {secretKeyRef: {name: {{ . }}, key: submitter}}
            - name: PROVER_KEY
              valueFrom: {secretKeyRef: {name: {{ . }}, key: prover}}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: raft, containerPort: 7001}
            - {name: rpc, containerPort: 7101}
            - {name: http, containerPort: 7201}
          {{- if not .Values.tls.enabled }}{{/* the command needs the operator's key; without it a leader hands over on SIGTERM */}}
          lifecycle:
            preStop: # a leader hands over while it still answers calls; SIGTERM comes afterwards
              exec:
                command: [/usr/bin/holdfast, cluster, leader, transfer, --if-leader, --timeout, 20s]
          {{- end }}
          startupProbe: # a large state takes its time to be read
            httpGet: {path: /healthz, port: http{{ if .Values.tls.enabled }}, scheme: HTTPS{{ end }}}
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /healthz, port: http{{ if .Values.tls.enabled }}, scheme: HTTPS{{ end }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /readyz, port: http{{ if .Values.tls.enabled }}, scheme: HTTPS{{ end }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/holdfast}
            - {name: config, mountPath: /etc/holdfast/config, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.archive.claim }}
            - {name: archive, mountPath: /var/lib/holdfast/archive}
            {{- end }}
            {{- if and .Values.tls.enabled .Values.tls.volume }}
            - {name: tls, mountPath: /etc/holdfast/tls, readOnly: true}
            {{- else if .Values.tls.enabled }}
            # All pods have the same volumes, so the mounts select this pod's files. They are single files, because
            # the kubelet would empty a mounted directory when any of the secrets changes.
            {{- range $tlsFiles }}
            - {name: tls, mountPath: /etc/holdfast/tls/{{ . }}, subPathExpr: $(POD_NAME)/{{ . }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.sidecars }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: tmp
          emptyDir: {}
        {{- with .Values.archive.claim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ . }}}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          {{- with .Values.tls.volume }}{{ toYaml . | nindent 10 }}{{ else }}
          projected:
            defaultMode: 0440
            sources:
            {{- range $i := until (int .Values.replicas) }}
              - secret:
                  name: {{ $name }}-{{ $i }}-tls
                  items:
                  {{- range $file := $tlsFiles }}
                    - {key: {{ $file }}, path: {{ $name }}-{{ $i }}/{{ $file }}}
                  {{- end }}
            {{- end }}
          {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
