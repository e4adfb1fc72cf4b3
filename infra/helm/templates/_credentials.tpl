{{/* The init container that gives a service its credential, its certificate and the hashes of its callers. Only it can read
service-token. A caller's pod waits there until its servers are upgraded, so that none refuses its credential or TLS. It asks their
health service in clear text, which every release answers. */}}
{{- define "hexcab.credentials" -}}
{{- $args := list "cluster" "pod-credentials" "--service" .service "--dir" "/keys" "--to" "/credentials" }}
{{- if eq (include "hexcab.scheme" .root) "https" }}
{{- $args = append $args (printf "--host=%s-%s" (include "hexcab.name" .root) .service) }}
{{- end }}
{{- range $key, $value := .env }}
{{- if and (hasPrefix "HEXCAB_PEERS__" $key) (ne $key (print "HEXCAB_PEERS__" (upper $.service))) }}
{{- with tpl $value $.root }}
{{- $args = append $args (print "--server=" (replace "https://" "http://" .)) }}
{{- end }}
{{- end }}
{{- end -}}
- name: credentials
  image: {{ include "hexcab.image" (dict "root" .root "image" "cli") | quote }}
  imagePullPolicy: {{ .root.Values.image.pullPolicy }}
  args: {{ toJson $args }}
  securityContext: {{- include "hexcab.containerSecurity" .root | nindent 4 }}
  volumeMounts:
    - { name: all-keys, mountPath: /keys, readOnly: true }
    - { name: credentials, mountPath: /credentials }
  resources: {{- toYaml .root.Values.defaults.resources | nindent 4 }}
{{- end }}

{{/* The variables with which a service serves and verifies TLS, but for those in its own `env`. The system's authorities stay
trusted. Clear text is for `kubectl port-forward`, the ingress, and callers that a rollout has not replaced yet. */}}
{{- define "hexcab.tls" -}}
{{- $settings := dict
      "HEXCAB_SERVER__TLS_CERTIFICATE_FILE" "/credentials/server.crt"
      "HEXCAB_SERVER__TLS_KEY_FILE" "/credentials/server.key"
      "HEXCAB_SERVER__ACCEPTS_CLEAR_TEXT" "true"
      "SSL_CERT_FILE" "/etc/ssl/certs/ca-certificates.crt"
      "SSL_CERT_DIR" "/credentials/trusted" }}
{{- range $key, $value := $settings }}
{{- if not (hasKey $.env $key) }}
- { name: {{ $key }}, value: {{ quote $value }} }
{{- end }}
{{- end }}
{{- end }}
