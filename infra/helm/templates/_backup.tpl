{{/* The job that makes one backup of a cell on the volume of `claim`. */}}
{{- define "hexcab.backupJob" -}}
{{- $root := .root }}
{{- $server := printf "postgres://%s@%s%s" (urlquery $root.Values.postgres.user) $root.Values.postgres.address (include "hexcab.postgresParameters" $root) }}
{{- $folder := ternary "/backups" (printf "/backups/cells/%s" $root.Cell.name) (empty $root.Cell.name) }}
{{- $hasOneCity := eq (len $root.Cell.cities) 1 }}
{{- $args := list "backup" "--to" $folder "--postgres" $server "--keys" "/keys" "--keep-days" (toString $root.Values.backup.keepDays) }}
{{- if $root.Values.cities.claim }}
{{- $args = concat $args (list "--rules" (ternary (include "hexcab.city" $root) "/cities" $hasOneCity)) }}
{{- end -}}
backoffLimit: 2
activeDeadlineSeconds: {{ int $root.Values.backup.deadlineSeconds }}
template:
  metadata:
    labels: {{- .labels | nindent 6 }}
  spec:
    restartPolicy: Never
    automountServiceAccountToken: false
    enableServiceLinks: false
    securityContext: {{- include "hexcab.podSecurity" $root | nindent 6 }}
    containers:
      - name: backup
        image: {{ include "hexcab.image" (dict "root" $root "image" "tools") | quote }}
        imagePullPolicy: {{ $root.Values.image.pullPolicy }}
        args: {{- toYaml $args | nindent 10 }}
        securityContext: {{- include "hexcab.containerSecurity" $root | nindent 10 }}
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
