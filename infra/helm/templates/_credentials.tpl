{{/* Changes the keys and variables of the service `it` as `serviceCredentials` says. */}}
{{- define "hexcab.credentials" -}}
{{- $mode := default "shared" .root.Values.serviceCredentials }}
{{- if not (has $mode (list "shared" "both" "own")) }}
{{- fail (printf "serviceCredentials: %v is not one of own, both and shared" $mode) }}
{{- end }}
{{- $keys := .it.keys }}
{{- $env := deepCopy .it.env }}
{{- if and (ne $mode "shared") (not .it.open) (not .it.http) }}
{{- $keys = append $keys "caller-hashes" }}
{{- $_ := set $env "HEXCAB_SERVER__CALLER_HASHES_FILE" "/keys/caller-hashes" }}
{{- end }}
{{- if eq $mode "own" }}
{{- $keys = without $keys "service-token" }}
{{- if hasKey $env "HEXCAB_PEERS_TOKEN_FILE" }}
{{- $keys = append $keys (printf "%s-credential" .service) }}
{{- $_ := set $env "HEXCAB_PEERS_TOKEN_FILE" (printf "/keys/%s-credential" .service) }}
{{- end }}
{{- if .it.open }}
{{- $keys = append $keys "cell-key" }}
{{- $_ := set $env "HEXCAB_CELL__KEY_FILE" "/keys/cell-key" }}
{{- end }}
{{- end }}
{{- $_ := set .it "keys" $keys }}
{{- $_ := set .it "env" $env }}
{{- end }}
