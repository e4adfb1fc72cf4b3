{{- /* A service accepts connections from those that have its address, which are those of proto/calls.toml. */}}
{{- if ne (toString .Values.networkPolicy) "false" }}
{{- $cells := dict }}
{{- include "hexcab.cells" (dict "root" . "into" $cells) }}
{{- range $root := $cells }}
{{- range $service, $it := .Values.services }}
{{- if not $it.open }}
{{- $labels := include "hexcab.labels" (dict "root" $root "service" $service) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "hexcab.name" $root }}-{{ $service }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if $it.webhook }}
    - ports: [{ port: 7001 }]
    {{- end }}
    - ports: [{ port: 7000 }]
      from:
        - podSelector:
            matchLabels: { hexcab/operator-tool: "true" }
        {{- range $cell := $cells }}
        {{- range $caller, $own := $cell.Values.services }}
        {{- /* All cells share identity, and gateways call other cells for a person's data. */}}
        {{- $isNear := or (eq $cell.Cell.name $root.Cell.name) (eq $service "identity") $own.open }}
        {{- if and $isNear (hasKey (default dict $own.env) (printf "HEXCAB_PEERS__%s" (upper $service))) }}
        - podSelector:
            matchLabels: {{- include "hexcab.labels" (dict "root" $cell "service" $caller) | nindent 14 }}
        {{- end }}
        {{- end }}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
