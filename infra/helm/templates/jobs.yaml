{{- /* Hooks that run before an install or upgrade: the new version creates topics and tables. Replicas never do. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- $jobs := dict "topics" (dict "image" "cli" "args" (list "cluster" "topics" "--brokers" .Values.kafka.brokers "--replicas" (toString .Values.kafka.replicas)) "kafka" true) }}
{{- range $service, $own := .Values.services }}
{{- if eq (tpl (default "" $own.migrates) $root) "true" }}
{{- $_ := set $jobs (printf "%s-migrate" $service) (dict "image" $service "args" (list "migrate") "database" $own.database "store" (not $own.database) "env" $own.env) }}
{{- end }}
{{- end }}
{{- if include "hexcab.sandbox" $root }}
{{- $_ := set $jobs "sandbox-migrate" (dict "image" "sandbox" "args" (list "migrate") "database" "sandbox") }}
{{- end }}
{{- $becomesReal := and (not .Values.trial) (include "hexcab.earlierSettings" $root) }}
{{- if or .Values.cities.list $becomesReal }}
{{- /* No pod restarts for a new city, so without this Helm would report success for one that services refuse. */}}
{{- $check := list "city" "check" "--all-files" "--named-by-id" (print "--language=" (default "" .Values.notification.language)) }}
{{- if $becomesReal }}
{{- /* The upgraded services would refuse all orders of a city without its company, fares or tax. */}}
{{- $check = append $check "--real" }}
{{- end }}
{{- $check = concat $check (include "hexcab.cities" $root | fromJsonArray) }}
{{- /* It reads the same streets as dispatch. */}}
{{- $_ := set $jobs "check-cities" (dict "image" "cli" "args" $check "claim" .Values.cities.claim "resources" .Values.services.dispatch.resources) }}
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
    # What can refuse the values runs before any table changes.
    helm.sh/hook-weight: {{ ternary "0" "-1" (hasSuffix "-migrate" $job) | quote }}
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
            {{- else if $it.store }}
            {{- include "hexcab.store" (dict "root" $root) | nindent 12 }}
            {{- end }}
            {{- /* A job connects like its service. Other settings can name files that the job does not have. */}}
            {{- range $key, $value := $it.env }}
            {{- if regexMatch "^HEXCAB_(STORE|POSTGRES)__" $key }}
            - { name: {{ $key }}, value: {{ tpl $value $root | quote }} }
            {{- end }}
            {{- end }}
          volumeMounts:
            {{- if $root.Values.certificatesSecret }}
            - { name: certificates, mountPath: /certificates, readOnly: true }
            {{- end }}
            {{- if $it.claim }}
            - { name: cities, mountPath: /cities, readOnly: true }
            {{- end }}
          resources: {{- toYaml (mergeOverwrite (deepCopy $root.Values.defaults.resources) (default dict $it.resources)) | nindent 12 }}
      volumes:
        {{- with $root.Values.certificatesSecret }}
        - { name: certificates, secret: { secretName: {{ . }}, defaultMode: 0440 } }
        {{- end }}
        {{- with $it.claim }}
        - { name: cities, persistentVolumeClaim: { claimName: {{ . }} } }
        {{- end }}
{{- end }}
{{- end }}
