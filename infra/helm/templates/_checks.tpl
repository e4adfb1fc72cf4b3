{{/* Refuses the values of a cell if they leave a real installation unsafe, or if an upgrade needs a step first. */}}
{{- define "hexcab.checks" -}}
{{- $values := .Values }}
{{- if not (kindIs "bool" $values.trial) }}
{{- fail (printf "trial: %v is neither true nor false" $values.trial) }}
{{- end }}
{{- with $values.singleSignOn }}
{{- $own := pick (default dict ($values.services.identity).env) "HEXCAB_SINGLE_SIGN_ON__DOMAIN_ROLE" "HEXCAB_SINGLE_SIGN_ON__ROLE_CLAIM" }}
{{- if and .domain $values.services.identity (not (or .domainRole .roleClaim $own)) }}
{{- fail "singleSignOn.domain admits everybody with such an address; name their role in singleSignOn.domainRole, such as viewer, or set singleSignOn.roleClaim" }}
{{- end }}
{{- end }}
{{- if not $values.trial }}
{{- if not (regexMatch "^[0-9]+$" (toString $values.proxies)) }}
{{- fail "proxies: set the number of proxies before the gateway that append to X-Forwarded-For, such as 1 for an ingress; or set trial=true" }}
{{- end }}
{{- if eq (toString $values.sandbox) "true" }}
{{- fail "sandbox: it only pretends card payments; set trial=true for a trial, or else remove this value" }}
{{- end }}
{{- if and $values.processorUrl (not (hasPrefix "https://" $values.processorUrl)) }}
{{- fail "processorUrl: the payment processor needs https://, such as https://api.stripe.com" }}
{{- end }}
{{- $own := pick $values.services.location.env "HEXCAB_STORE__TLS" "HEXCAB_STORE__TLS_CA" }}
{{- if and $values.store.nodes (not (or (include "hexcab.storeTls" .) $values.store.caFile $own)) }}
{{- fail "store.caFile: name the authority of the store's certificates, as a file of certificatesSecret; or set store.tls=off for a store without TLS" }}
{{- end }}
{{- include "hexcab.checkUpgrade" . }}
{{- end }}
{{- end }}

{{/* Without a cluster, as in `helm template`, no lookup finds anything. A hook then fails before any pod is replaced. */}}
{{- define "hexcab.checkUpgrade" -}}
{{- $values := .Values }}
{{- with include "hexcab.earlierSettings" . }}
{{- if and (contains "sslmode=require" .) (not $values.postgres.caFile) (not (contains "sslmode=" $values.postgres.parameters)) }}
{{- fail "postgres.caFile: PostgreSQL's certificate is verified from this release on; name its authority, as a file of certificatesSecret, or set postgres.parameters=?sslmode=verify-full if that is a public one" }}
{{- end }}
{{- if and (not (regexMatch "HEXCAB_KAFKA__SECURITY_PROTOCOL=(sasl_)?ssl" .)) (not $values.kafka.securityProtocol) }}
{{- fail "kafka.securityProtocol: the installed release reaches Kafka without TLS; set ssl or sasl_ssl with the brokers' port for it, or plaintext to stay as you are" }}
{{- end }}
{{- end }}
{{- $sandbox := printf "%s-sandbox" (include "hexcab.name" .) }}
{{- if and (lookup "apps/v1" "Deployment" .Release.Namespace $sandbox) (not (include "hexcab.processorUrl" .)) }}
{{- fail (printf "the installed release pretends card payments with the sandbox; set trial=true to keep it, set processorUrl for real payments, or run `kubectl delete deployment %s` to continue without cards" $sandbox) }}
{{- end }}
{{- end }}

{{/* The variables of the installed pricing service, if its chart did not tell a trial from a real installation. */}}
{{- define "hexcab.earlierSettings" -}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-pricing" (include "hexcab.name" .)) }}
{{- $settings := "" }}
{{- range (first .spec.template.spec.containers).env }}
{{- $settings = printf "%s %s=%s" $settings .name (default "" .value) }}
{{- end }}
{{- if not (contains " HEXCAB_TRIAL=" $settings) }}
{{- $settings }}
{{- end }}
{{- end }}
{{- end }}
