{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- include "hexcab.checks" $root }}
{{- $services := deepCopy .Values.services }}
{{- if include "hexcab.sandbox" $root }}
{{- $_ := set $services "sandbox" (dict "replicas" 1 "database" "sandbox" "keys" (list "processor-key" "webhook-secret") "http" true "migrates" "true" "env" (dict
      "HEXCAB_LISTEN" "0.0.0.0:7000"
      "HEXCAB_API_KEY_FILE" "/keys/processor-key"
      "HEXCAB_PAGES_URL" "{{ .Values.sandboxUrl }}"
      "HEXCAB_WEBHOOKS__URL" "http://{{ include \"hexcab.name\" . }}-payment:7001/webhooks"
      "HEXCAB_WEBHOOKS__SECRET_FILE" "/keys/webhook-secret")) }}
{{- end }}
{{- range $service, $own := .Values.services }}
{{- if eq (tpl (default "true" $own.runs) $root) "false" }}
{{- $_ := unset $services $service }}
{{- end }}
{{- end }}
{{- range $service, $own := $services }}
{{- $it := mergeOverwrite (deepCopy $root.Values.defaults) $own }}
{{- if eq (tpl (default "" $it.single) $root) "true" }}
{{- $it = mergeOverwrite $it (dict "replicas" 1 "autoscale" (dict "max" 0)) }}
{{- end }}
{{- $keepsTracks := and $it.store (not $root.Values.store.nodes) }}
{{- $tracksVolume := $root.Values.store.volume }}
{{- $claimsTracks := and $keepsTracks (ne (toString $tracksVolume.size) "0") }}
{{- $keys := list }}
{{- range $it.keys }}
{{- $keys = append $keys (tpl . $root) }}
{{- end }}
{{- $keys = without (compact $keys) "service-token" }}
{{- $volumes := dict }}
{{- range $path, $volume := $it.volumes }}
{{- with tpl $volume.claim $root }}
{{- $_ := set $volumes $path (dict "claim" . "name" (trimPrefix "/" $path) "env" $volume.env) }}
{{- end }}
{{- end }}
{{- $hasCities := hasKey (default dict $it.env) "HEXCAB_CITIES" }}
{{- if and $root.Values.cities.claim $hasCities }}
{{- /* Only the gateway writes there, when an operator saves prices in the console. */}}
{{- $_ := set $volumes "/cities" (dict "claim" $root.Values.cities.claim "name" "cities" "env" dict "readOnly" (ne $service "gateway")) }}
{{- end }}
{{- $learns := and (eq $service "gateway") $root.Values.cities.claim }}
{{- $program := tpl (default "" $it.program) $root }}
{{- if $program }}
{{- $it = mergeOverwrite $it (dict "resources" (dict "limits" (dict "memory" $root.Values.dryRun.memory))) }}
{{- end }}
{{- $name := printf "%s-%s" (include "hexcab.name" $root) $service }}
{{- $labels := include "hexcab.labels" (dict "root" $root "service" $service) }}
{{- $autoscaled := and (gt (int $it.replicas) 0) (gt (int $it.autoscale.max) (int $it.replicas)) }}
{{- if $claimsTracks }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-state
  labels: {{- $labels | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $tracksVolume.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources: { requests: { storage: {{ $tracksVolume.size }} } }
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if not $autoscaled }}
  replicas: {{ $it.replicas }}
  {{- end }}
  revisionHistoryLimit: 3
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  strategy:
    {{- if $claimsTracks }}
    # Only one node can mount the volume.
    rollingUpdate: { maxUnavailable: 1, maxSurge: 0 }
    {{- else }}
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
    {{- end }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The pause before SIGTERM, then 20 s for calls in flight and for tasks, and a margin.
      terminationGracePeriodSeconds: {{ add $it.preStopSeconds 35 }}
      securityContext: {{- include "hexcab.podSecurity" $root | nindent 8 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      {{- if not $it.http }}
      initContainers:
        {{- include "hexcab.credentials" (dict "root" $root "service" $service "env" $it.env) | nindent 8 }}
      {{- end }}
      {{- if $program }}
        - name: program
          image: {{ include "hexcab.image" (dict "root" $root "image" "cli") | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          args: [cluster, program, --to, /tmp/hexcab]
          securityContext: {{- include "hexcab.containerSecurity" $root | nindent 12 }}
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
          resources: {{- toYaml $root.Values.defaults.resources | nindent 12 }}
      {{- end }}
      containers:
        - name: {{ $service }}
          image: {{ include "hexcab.image" (dict "root" $root "image" $service) | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          securityContext: {{- include "hexcab.containerSecurity" $root | nindent 12 }}
          lifecycle: { preStop: { sleep: { seconds: {{ $it.preStopSeconds }} } } }
          ports:
            - { name: {{ ternary "http" "grpc" (default false $it.http) }}, containerPort: 7000 }
            {{- if $it.open }}
            - { name: http, containerPort: 8080 }
            {{- end }}
            {{- if $it.webhook }}
            - { name: webhook, containerPort: 7001 }
            {{- end }}
          env:
            - { name: HEXCAB_TELEMETRY__LOG, value: {{ $root.Values.log | quote }} }
            - { name: HEXCAB_TELEMETRY__LOG_FORMAT, value: json }
            {{- with $root.Values.otlpEndpoint }}
            - { name: HEXCAB_TELEMETRY__OTLP_ENDPOINT, value: {{ . | quote }} }
            {{- end }}
            {{- if not $it.http }}
            - { name: STATE_DIRECTORY, value: /state }
            - { name: HEXCAB_SERVER__LISTEN, value: "0.0.0.0:7000" }
            - { name: HEXCAB_KAFKA__BROKERS, value: {{ required "kafka.brokers: host:port of Kafka" $root.Values.kafka.brokers | quote }} }
            - { name: HEXCAB_KAFKA__FETCH_WAIT_MS, value: "500" }
            {{- include "hexcab.kafka" (dict "root" $root) | nindent 12 }}
            - { name: HEXCAB_SERVER__MAX_CONNECTION_AGE_S, value: {{ $it.maxConnectionAgeSeconds | quote }} }
            {{- if eq (include "hexcab.scheme" $root) "https" }}
            {{- include "hexcab.tls" (dict "env" $it.env) | trim | nindent 12 }}
            {{- end }}
            {{- if not $it.open }}
            - { name: HEXCAB_SERVER__CALLER_HASHES_FILE, value: /credentials/caller-hashes }
            {{- end }}
            {{- end }}
            {{- with $it.database }}
            {{- include "hexcab.database" (dict "root" $root "database" .) | nindent 12 }}
            - { name: HEXCAB_POSTGRES__MIGRATE_AT_START, value: "false" }
            {{- end }}
            {{- if $it.store }}
            {{- include "hexcab.store" (dict "root" $root) | nindent 12 }}
            {{- end }}
            {{- if $hasCities }}
            - { name: HEXCAB_CITY_LIST, value: /city-list/cities.json }
            {{- end }}
            {{- if $learns }}
            - { name: HEXCAB_LEARNING_SOCKET, value: /learning/socket }
            {{- end }}
            {{- range $key, $value := $it.env }}
            - { name: {{ $key }}, value: {{ tpl $value $root | quote }} }
            {{- end }}
            {{- range $key, $value := $it.optionalEnv }}
            {{- with and (not (hasKey $it.env $key)) (tpl $value $root) }}
            - { name: {{ $key }}, value: {{ . | quote }} }
            {{- end }}
            {{- end }}
            {{- range $volumes }}
            {{- range $key, $value := .env }}
            - { name: {{ $key }}, value: {{ tpl $value $root | quote }} }
            {{- end }}
            {{- end }}
          volumeMounts:
            {{- if $keys }}
            - { name: keys, mountPath: /keys, readOnly: true }
            {{- end }}
            {{- if not $it.http }}
            - { name: credentials, mountPath: /credentials, readOnly: true }
            {{- end }}
            - { name: state, mountPath: /state }
            {{- if $learns }}
            - { name: learning, mountPath: /learning }
            {{- end }}
            {{- range $path, $volume := $volumes }}
            - { name: {{ $volume.name }}, mountPath: {{ $path }}{{ if $volume.readOnly }}, readOnly: true{{ end }} }
            {{- end }}
            {{- if $hasCities }}
            - { name: city-list, mountPath: /city-list, readOnly: true }
            {{- end }}
            {{- if $it.open }}
            - { name: cells, mountPath: /cells, readOnly: true }
            {{- end }}
            {{- if $program }}
            - { name: tmp, mountPath: /tmp }
            {{- end }}
            {{- if $root.Values.certificatesSecret }}
            - { name: certificates, mountPath: /certificates, readOnly: true }
            {{- end }}
          resources: {{- toYaml $it.resources | nindent 12 }}
          {{- if $it.http }}
          startupProbe: { httpGet: { path: /healthz, port: 7000 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /healthz, port: 7000 }, periodSeconds: 5, timeoutSeconds: 3 }
          {{- else }}
          # A pod is ready once its stores and consumers have worked, and stays so in their outage, which all replicas share. A
          # restart would not repair them, so liveness only checks that the port is open.
          startupProbe: { tcpSocket: { port: 7000 }, periodSeconds: 2, failureThreshold: 150 }
          readinessProbe: { grpc: { port: 7000 }, periodSeconds: 5, timeoutSeconds: 3, failureThreshold: 2 }
          livenessProbe: { tcpSocket: { port: 7000 }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          {{- end }}
        {{- if $learns }}
        - name: learning
          image: {{ include "hexcab.image" (dict "root" $root "image" $service) | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          args: [learn, /learning/socket]
          securityContext: {{- include "hexcab.containerSecurity" $root | nindent 12 }}
          volumeMounts: [{ name: learning, mountPath: /learning }, { name: cities, readOnly: true, mountPath: /cities }]
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: {{ $root.Values.learning.memory }} }
        {{- end }}
      volumes:
        {{- if $claimsTracks }}
        - { name: state, persistentVolumeClaim: { claimName: {{ $name }}-state } }
        {{- else }}
        - { name: state, emptyDir: { sizeLimit: {{ if $keepsTracks }}8Gi{{ else }}10Mi{{ end }} } }
        {{- end }}
        {{- if $learns }}
        - { name: learning, emptyDir: { sizeLimit: 1Mi } }
        {{- end }}
        {{- range $volumes }}
        - { name: {{ .name }}, persistentVolumeClaim: { claimName: {{ .claim }} } }
        {{- end }}
        {{- if $hasCities }}
        - { name: city-list, configMap: { name: {{ include "hexcab.name" $root }}-city-list } }
        {{- end }}
        {{- if $it.open }}
        - { name: cells, configMap: { name: {{ include "hexcab.release" $root }}-cells } }
        {{- end }}
        {{- if $program }}
        - { name: tmp, emptyDir: {} }
        {{- end }}
        {{- $secret := required "keysSecret: the secret with keys and tokens" $root.Values.keysSecret }}
        {{- if not $it.http }}
        - { name: all-keys, secret: { secretName: {{ $secret }}, defaultMode: 0440 } }
        - { name: credentials, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
        {{- end }}
        {{- /* Without items, the volume would have all keys. */}}
        {{- if $keys }}
        - name: keys
          secret:
            secretName: {{ $secret }}
            defaultMode: 0440
            items:
              {{- range $keys }}
              - { key: {{ include "hexcab.key" (dict "root" $root "file" .) }}, path: {{ . }} }
              {{- end }}
        {{- end }}
        {{- with $root.Values.certificatesSecret }}
        - { name: certificates, secret: { secretName: {{ . }}, defaultMode: 0440 } }
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if $it.headless }}
  clusterIP: None
  {{- end }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: {{ ternary "http" "grpc" (default false $it.http) }}, port: 7000, targetPort: 7000 }
    {{- if $it.open }}
    - { name: http, port: 8080, targetPort: 8080 }
    {{- end }}
    {{- if $it.webhook }}
    - { name: webhook, port: 7001, targetPort: 7001 }
    {{- end }}
{{- if gt (int $it.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
{{- if $autoscaled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ $name }} }
  minReplicas: {{ $it.replicas }}
  maxReplicas: {{ $it.autoscale.max }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ $it.autoscale.cpu }} }
  behavior:
    scaleDown: { stabilizationWindowSeconds: 300 }
{{- end }}
{{- end }}
{{- end }}
