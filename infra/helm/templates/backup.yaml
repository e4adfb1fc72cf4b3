{{- /* Backs up each cell on a schedule. The alert backup-too-old watches it. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- with .Values.backup }}
{{- $name := printf "%s-backup" (include "hexcab.name" $root) }}
{{- $claimsVolume := and (not .claim) (not $root.Values.trial) (ne (toString .volume.size) "0") }}
{{- $labels := include "hexcab.labels" (dict "root" $root "service" "backup") }}
{{- $job := include "hexcab.backupJob" (dict "root" $root "claim" (default $name .claim) "labels" $labels) }}
{{- if $claimsVolume }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  # A restore begins with `helm uninstall`.
  annotations: { helm.sh/resource-policy: keep }
spec:
  accessModes: [ReadWriteOnce]
  {{- with .volume.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources: { requests: { storage: {{ .volume.size }} } }
---
# Most storage classes bind a claim only when a pod uses it, and `helm --wait` waits for that. A job cannot be changed, so its name
# follows its content.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ sha256sum $job | trunc 8 }}
  labels: {{- $labels | nindent 4 }}
spec: {{- $job | nindent 2 }}
{{- end }}
{{- if or .claim $claimsVolume }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ .schedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec: {{- $job | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
