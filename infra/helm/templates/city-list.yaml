{{- /* The cities of each cell. Services read the list again while they run, so a new city restarts none of them. */}}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hexcab.name" $root }}-city-list
  labels: {{- include "hexcab.labels" (dict "root" $root "service" "city-list") | nindent 4 }}
data:
  {{- /* Without cities.list it is empty, so that a service's own HEXCAB_CITIES can replace `city`. */}}
  cities.json: {{ ternary "[]" (include "hexcab.cities" $root) (empty $root.Values.cities.list) | quote }}
{{- end }}
