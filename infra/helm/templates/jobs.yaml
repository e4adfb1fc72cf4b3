{{- /* Hooks that run before an install or upgrade: the new version creates topics and tables. Replicas never do. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- $jobs := dict "topics" (dict "image" "cli" "args" (list "cluster" "topics" "--brokers" .Values.kafka.brokers "--replicas" (toString .Values.kafka.replicas)) "kafka" true) }}
{{- range $service, $own := .Values.services }}
{{- if eq (tpl (default "" $own.migrates) $root) "true" }}
{{- $_ := set $jobs (printf "%s-migrate" $service) (dict "image" $service "args" (list "migrate") "database" $own.database "store" (not $own.database)) }}
{{- end }}
{{- end }}
{{- if .Values.sandbox }}
{{- $_ := set $jobs "sandbox-migrate" (dict "image" "sandbox" "args" (list "migrate") "database" "sandbox") }}
{{- end }}
{{- range $job, $it := $jobs }}
{{- $labels := include "hexcab.labels" (dict "root" $root "service" $job) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "hexcab.name" $root }}-{{ $job }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # Helm does not delete a failed hook, even when the release is uninstalled.
  ttlSecondsAfterFinished: 86400
  # Three failed attempts end before Helm stops waiting (5 minutes), so that it can print the reason.
  backoffLimit: 2
  activeDeadlineSeconds: {{ int (default 3600 $root.Values.migrationDeadlineSeconds) }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{- include "hexcab.podSecurity" $root | nindent 8 }}
      containers:
        - name: {{ $job }}
          image: {{ include "hexcab.image" (dict "root" $root "image" $it.image) | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          args: {{- toYaml $it.args | nindent 12 }}
          securityContext: {{- include "hexcab.containerSecurity" $root | nindent 12 }}
          env:
            {{- if $it.kafka }}
            {{- include "hexcab.kafka" (dict "root" $root) | nindent 12 }}
            {{- else if $it.database }}
            {{- include "hexcab.database" (dict "root" $root "database" $it.database) | nindent 12 }}
            {{- else }}
            {{- include "hexcab.store" (dict "root" $root) | nindent 12 }}
            {{- end }}
          {{- if $root.Values.certificatesSecret }}
          volumeMounts:
            - { name: certificates, mountPath: /certificates, readOnly: true }
          {{- end }}
          resources: {{- toYaml $root.Values.defaults.resources | nindent 12 }}
      {{- with $root.Values.certificatesSecret }}
      volumes:
        - { name: certificates, secret: { secretName: {{ . }}, defaultMode: 0440 } }
      {{- end }}
{{- end }}
{{- end }}
