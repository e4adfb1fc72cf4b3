{{- /* The directory of cells. Gateways read it again while they run, so a new cell restarts none of them. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- $scheme := include "hexcab.scheme" . }}
{{- $entries := list }}
{{- range $key, $cell := $cells }}
{{- $name := include "hexcab.name" $cell }}
{{- $entry := dict "name" $key "gateway" (printf "%s://%s-gateway:8080" $scheme $name) }}
{{- range list "trip" "pricing" "location" "dispatch" "payment" "notification" }}
{{- if or (ne . "notification") (eq (include "hexcab.notification" $cell) "true") }}
{{- $_ := set $entry . (printf "%s://%s-%s:7000" $scheme $name .) }}
{{- end }}
{{- end }}
{{- $entries = append $entries $entry }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hexcab.release" . }}-cells
  labels: {{- include "hexcab.labels" (dict "root" $cells.default "service" "cells") | nindent 4 }}
data:
  cells.json: |
    {{- toPrettyJson (dict "cells" $entries) | nindent 4 }}
