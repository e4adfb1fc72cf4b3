{{- define "hexcab.release" -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* What the names of a cell's objects begin with. */}}
{{- define "hexcab.name" -}}
{{ include "hexcab.release" . }}{{ with .Cell.name }}-{{ . }}{{ end }}
{{- end }}

{{/* Whether the service notification runs: "true" or "false". An upgrade does not add it by itself, because it needs a database. A
release whose first installation failed has no gateway, and counts as new. */}}
{{- define "hexcab.notification" -}}
{{- $enabled := .Values.notification.enabled }}
{{- if or (kindIs "bool" $enabled) $enabled }}
{{- $enabled }}
{{- else if .Release.IsInstall }}
{{- true }}
{{- else }}
{{- $name := include "hexcab.release" . }}
{{- $notification := lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-notification" $name) }}
{{- $gateway := lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-gateway" $name) }}
{{- /* Without a cluster, as in `helm template`, no lookup finds anything. */}}
{{- $hasCluster := not (empty (lookup "v1" "Secret" .Release.Namespace .Values.keysSecret)) }}
{{- or (not (empty $notification)) (and $hasCluster (empty $gateway)) }}
{{- end }}
{{- end }}

{{/* Of the addresses at which services call each other. */}}
{{- define "hexcab.scheme" -}}
{{ ternary "http" "https" (eq (toString .Values.serviceTls) "false") }}
{{- end }}

{{- define "hexcab.image" -}}
{{ .root.Values.image.registry }}/{{ .image }}:{{ .root.Values.image.tag | default .root.Chart.AppVersion }}
{{- end }}

{{/* The component includes the cell, because the selectors of the cell without a name cannot change, and would otherwise match the
pods of all cells. */}}
{{- define "hexcab.labels" -}}
app.kubernetes.io/name: hexcab
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ with .root.Cell.name }}{{ . }}-{{ end }}{{ .service }}
{{- with .root.Cell.name }}
hexcab/cell: {{ quote . }}
{{- end }}
{{- end }}

{{/* Not root, a read-only file system, no capabilities. Without the policy, each start of a pod would change the mode of every file
in its volumes, which is slow and lets the group read backups. */}}
{{- define "hexcab.podSecurity" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
fsGroupChangePolicy: OnRootMismatch
seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "hexcab.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end }}

{{/* The URL of a real payment processor, if there is one. Values of earlier charts choose Stripe with sandbox=false. */}}
{{- define "hexcab.processorUrl" -}}
{{ .Values.processorUrl | default (ternary "https://api.stripe.com" "" (eq (toString .Values.sandbox) "false")) }}
{{- end }}

{{/* Not empty if the sandbox stands for the payment processor. */}}
{{- define "hexcab.sandbox" -}}
{{ if and .Values.trial (not (include "hexcab.processorUrl" .)) }}true{{ end }}
{{- end }}

{{/* Not empty if riders can pay by card. */}}
{{- define "hexcab.takesCards" -}}
{{ if or .Values.trial (include "hexcab.processorUrl" .) }}true{{ end }}
{{- end }}

{{/* The end of a database's URL. */}}
{{- define "hexcab.postgresParameters" -}}
{{- with .Values.postgres }}
{{- $parameters := list (trimPrefix "?" .parameters) }}
{{- if not (contains "sslmode=" .parameters) }}
{{- $parameters = append $parameters (ternary "sslmode=prefer" "sslmode=verify-full" (and $.Values.trial (empty .caFile))) }}
{{- end }}
{{- with .caFile }}
{{- $parameters = append $parameters (print "sslrootcert=" .) }}
{{- end }}
{{- print "?" (join "&" (compact $parameters)) }}
{{- end }}
{{- end }}

{{/* The address of a database. The password is not part of the URL, because some characters would have to be escaped there. */}}
{{- define "hexcab.database" -}}
- name: PGPASSWORD
  valueFrom:
    secretKeyRef:
      name: {{ required "postgres.passwordSecret.name: the secret with the password of Postgres" .root.Values.postgres.passwordSecret.name }}
      key: {{ .root.Values.postgres.passwordSecret.key }}
- name: HEXCAB_POSTGRES__URL
  value: {{ printf "postgres://%s@%s/%s%s" (urlquery .root.Values.postgres.user) .root.Values.postgres.address .database (include "hexcab.postgresParameters" .root) | quote }}
{{- end }}

{{/* The prefix of the cell's topics and groups, and the security of connections to Kafka. */}}
{{- define "hexcab.kafka" -}}
{{- with .root.Cell.name -}}
- { name: HEXCAB_KAFKA__PREFIX, value: {{ quote . }} }
{{ end }}
{{- with .root.Values.kafka -}}
{{- $default := print (ternary "" "sasl_" (empty .username)) (ternary "plaintext" "ssl" (and $.root.Values.trial (empty .caFile))) }}
{{- $protocol := lower (default $default .securityProtocol) -}}
- { name: HEXCAB_KAFKA__SECURITY_PROTOCOL, value: {{ $protocol | quote }} }
{{- if hasPrefix "sasl" $protocol }}
- { name: HEXCAB_KAFKA__SASL_MECHANISM, value: {{ .saslMechanism | quote }} }
- { name: HEXCAB_KAFKA__SASL_USERNAME, value: {{ required "kafka.username: the user for kafka.securityProtocol" .username | quote }} }
- name: HEXCAB_KAFKA__SASL_PASSWORD
  valueFrom:
    secretKeyRef:
      name: {{ required "kafka.passwordSecret.name: the secret with the password of kafka.username" .passwordSecret.name }}
      key: {{ .passwordSecret.key }}
{{- end }}
{{- range $key, $file := dict "CA" .caFile "CERTIFICATE" .certificateFile "KEY" .keyFile }}
{{- if $file }}
- { name: HEXCAB_KAFKA__SSL_{{ $key }}_LOCATION, value: {{ $file | quote }} }
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The value of store.tls, or `off` for a trial that has none. YAML reads `off` without quotes as false. */}}
{{- define "hexcab.storeTls" -}}
{{- with .Values.store }}
{{- if or (eq (toString .tls) "false") (and $.Values.trial (not .tls) (not .caFile)) }}off{{ else }}{{ .tls }}{{ end }}
{{- end }}
{{- end }}

{{/* The store of positions, for location and its migration. */}}
{{- define "hexcab.store" -}}
{{- with .root.Cell.name -}}
- { name: HEXCAB_STORE__KEYSPACE, value: hexcab_location_{{ replace "-" "_" . }} }
{{ end }}
{{- with .root.Values.store -}}
- { name: HEXCAB_STORE__NODES, value: {{ .nodes | quote }} }
- { name: HEXCAB_STORE__REPLICATION, value: {{ .replication | quote }} }
- { name: HEXCAB_STORE__LAYOUT, value: {{ default "cells" .layout | quote }} }
{{- range $key, $value := dict "TLS" (default "verify-ca" (include "hexcab.storeTls" $.root)) "TLS_CA" .caFile "TLS_CERT" .certificateFile "TLS_KEY" .keyFile }}
{{- if and $value $.root.Values.store.nodes (not (hasKey $.root.Values.services.location.env (print "HEXCAB_STORE__" $key))) }}
- { name: HEXCAB_STORE__{{ $key }}, value: {{ $value | quote }} }
{{- end }}
{{- end }}
{{- if .user }}
- { name: HEXCAB_STORE__USER, value: {{ .user | quote }} }
- name: HEXCAB_STORE__PASSWORD
  valueFrom:
    secretKeyRef:
      name: {{ required "store.passwordSecret.name: the secret with the password of store.user" .passwordSecret.name }}
      key: {{ .passwordSecret.key }}
{{- end }}
{{- end }}
{{- end }}
