{{/* Fills the dictionary `into` with a context for each cell. A context is like Helm's own, but its values include those of
`cells.NAME`, and it has `Cell` with the cell's name and the ids of its cities. The cell without a name has the key "default". */}}
{{- define "hexcab.cells" -}}
{{- $root := .root }}
{{- $into := .into }}
{{- if not (hasKey $root.Values.services.pricing.env "HEXCAB_TRIAL") }}
{{- fail "--reuse-values has kept the defaults of an earlier chart; use --reset-then-reuse-values" }}
{{- end }}
{{- $cities := dict }}
{{- include "hexcab.citiesByCell" (dict "root" $root "into" $cities) }}
{{- $overrides := default dict $root.Values.cells }}
{{- range $name, $own := $overrides }}
{{- range $common, $_ := pick (default dict $own) "kafka" "keysSecret" "serviceTls" "trial" "signIn" "city" "cells" }}
{{- fail (printf "cells.%s.%s: all cells share this value; set %s outside of `cells`" $name $common $common) }}
{{- end }}
{{- if not (hasKey $cities $name) }}
{{- fail (printf "cells.%s: no city has this cell; add { id: CITY, cell: %s } to cities.list, or remove these values" $name $name) }}
{{- end }}
{{- end }}
{{- $notification := include "hexcab.notification" $root }}
{{- $servers := dict }}
{{- range $key, $ids := $cities }}
{{- $name := ternary "" $key (eq $key "default") }}
{{- $values := deepCopy (omit $root.Values "cells") }}
{{- $_ := set $values.notification "enabled" $notification }}
{{- $values = mergeOverwrite $values (deepCopy (default dict (get $overrides $key))) }}
{{- with get $servers $values.postgres.address }}
{{- fail (printf "the cells %s and %s have the same PostgreSQL server; set cells.NAME.postgres.address for each named cell" . $key) }}
{{- end }}
{{- $_ := set $servers (required "postgres.address: host:port of Postgres" $values.postgres.address) $key }}
{{- if $name }}
{{- $_ := unset $values.services "identity" }}
{{- end }}
{{- $cell := dict "name" $name "cities" $ids }}
{{- $_ := set $into $key (dict "Values" $values "Cell" $cell "Release" $root.Release "Chart" $root.Chart "Template" $root.Template "Capabilities" $root.Capabilities "Files" $root.Files) }}
{{- end }}
{{- end }}

{{/* Checks `cities.list`, and fills the dictionary `into` with the ids of each cell's cities. */}}
{{- define "hexcab.citiesByCell" -}}
{{- $root := .root }}
{{- $into := .into }}
{{- $ids := list }}
{{- range default (list (dict "id" $root.Values.city)) $root.Values.cities.list }}
{{- if or (not (kindIs "map" .)) (not .id) (omit . "id" "cell") }}
{{- fail (printf "cities.list: %s is no entry; write { id: CITY } or { id: CITY, cell: NAME }" (toJson .)) }}
{{- end }}
{{- $id := toString .id }}
{{- if has $id $ids }}
{{- fail (printf "cities.list: the city %s is listed twice; remove one entry" $id) }}
{{- end }}
{{- $ids = append $ids $id }}
{{- $cell := toString (default "default" .cell) }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$" $cell) }}
{{- fail (printf "cities.list: %q cannot be the name of a cell; use up to 32 lower-case letters, digits and hyphens, with a letter first" $cell) }}
{{- end }}
{{- /* Kubernetes allows 63 characters, and the longest name ends with -notification-migrate. */}}
{{- if and (ne $cell "default") (gt (len (print (include "hexcab.release" $root) $cell)) 41) }}
{{- fail (printf "cities.list: the names of the release and the cell %s have more than 41 characters together; shorten the cell's" $cell) }}
{{- end }}
{{- $_ := set $into $cell (append (default list (get $into $cell)) $id) }}
{{- end }}
{{- if not (hasKey $into "default") }}
{{- fail "cities.list: one city must have no cell, because the cell without a name has the accounts and the first gateway" }}
{{- end }}
{{- end }}

{{/* The entry of keysSecret for a file in /keys. Each cell has its own account at the processor, because payment compares all
payments of the account with its own. */}}
{{- define "hexcab.key" -}}
{{- if and .root.Cell.name (not (include "hexcab.sandbox" .root)) (has .file (list "processor-key" "webhook-secret")) }}
{{- .root.Cell.name }}-
{{- end }}
{{- .file }}
{{- end }}

{{/* The cell's cities with their rules, as a JSON array of folders, or of the ids of built-in cities. */}}
{{- define "hexcab.cities" -}}
{{- $cities := list }}
{{- range .Cell.cities }}
{{- $cities = append $cities (print (ternary "" "/cities/" (empty $.Values.cities.claim)) .) }}
{{- end }}
{{- toJson $cities }}
{{- end }}

{{/* The first of them. Pods name only this one, so they do not change when a city is added. */}}
{{- define "hexcab.city" -}}
{{ include "hexcab.cities" . | fromJsonArray | first }}
{{- end }}
