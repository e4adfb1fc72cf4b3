{{- /* Backs up each cell on a schedule. The alert backup-too-old watches it. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- with .Values.backup }}
{{- if .claim }}
{{- $labels := include "hexcab.labels" (dict "root" $root "service" "backup") }}
{{- $server := printf "postgres://%s@%s%s" (urlquery $root.Values.postgres.user) $root.Values.postgres.address $root.Values.postgres.parameters }}
{{- $folder := ternary "/backups" (printf "/backups/cells/%s" $root.Cell.name) (empty $root.Cell.name) }}
{{- $hasOneCity := eq (len $root.Cell.cities) 1 }}
{{- $args := list "backup" "--to" $folder "--postgres" $server "--keys" "/keys" "--keep-days" (toString .keepDays) }}
{{- if $root.Values.cities.claim }}
{{- $args = concat $args (list "--rules" (ternary (include "hexcab.city" $root) "/cities" $hasOneCity)) }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "hexcab.name" $root }}-backup
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ .schedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int (default 21600 .deadlineSeconds) }}
      template:
        metadata:
          labels: {{- $labels | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- include "hexcab.podSecurity" $root | nindent 12 }}
          containers:
            - name: backup
              image: {{ include "hexcab.image" (dict "root" $root "image" "tools") | quote }}
              imagePullPolicy: {{ $root.Values.image.pullPolicy }}
              args: {{- toYaml $args | nindent 16 }}
              securityContext: {{- include "hexcab.containerSecurity" $root | nindent 16 }}
              env:
                - name: PGPASSWORD
                  valueFrom:
                    secretKeyRef:
                      name: {{ $root.Values.postgres.passwordSecret.name }}
                      key: {{ $root.Values.postgres.passwordSecret.key }}
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: keys, mountPath: /keys, readOnly: true }
                - { name: tmp, mountPath: /tmp }
                {{- if $root.Values.cities.claim }}
                {{- range $root.Cell.cities }}
                - { name: cities, mountPath: /cities/{{ . }}, subPath: {{ quote . }}, readOnly: true }
                {{- end }}
                {{- end }}
                {{- if $root.Values.certificatesSecret }}
                - { name: certificates, mountPath: /certificates, readOnly: true }
                {{- end }}
              resources:
                requests: { cpu: 100m, memory: 128Mi }
                limits: { memory: 512Mi }
          volumes:
            - { name: backups, persistentVolumeClaim: { claimName: {{ .claim }} } }
            - { name: keys, secret: { secretName: {{ $root.Values.keysSecret }}, defaultMode: 0440 } }
            - { name: tmp, emptyDir: {} }
            {{- with $root.Values.cities.claim }}
            - { name: cities, persistentVolumeClaim: { claimName: {{ . }} } }
            {{- end }}
            {{- with $root.Values.certificatesSecret }}
            - { name: certificates, secret: { secretName: {{ . }}, defaultMode: 0440 } }
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
