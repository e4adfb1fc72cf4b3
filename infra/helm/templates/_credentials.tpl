{{/* The init container that gives a service its credential and the hashes of its callers. Only it can read service-token. A caller's
pod waits there until its servers are upgraded, so that none refuses its credential. */}}
{{- define "hexcab.credentials" -}}
{{- $args := list "cluster" "pod-credentials" "--service" .service "--dir" "/keys" "--to" "/credentials" }}
{{- range $key, $value := .env }}
{{- if and (hasPrefix "HEXCAB_PEERS__" $key) (ne $key (print "HEXCAB_PEERS__" (upper $.service))) }}
{{- with tpl $value $.root }}
{{- $args = append $args (print "--server=" .) }}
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
