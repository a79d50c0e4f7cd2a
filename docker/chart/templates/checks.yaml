{{- /* Rejects the mistakes that values.schema.json cannot express or explain. */}}
{{- $name := include "murmur.name" . }}

{{- $nodes := 0 }}
{{- range $zone, $values := .Values.zones }}
  {{- $nodes = add $nodes $values.nodes }}
  {{- if gt (len (printf "%s-%s" $name $zone)) 52 }}
    {{- fail (printf "the StatefulSet name %s-%s exceeds 52 characters; shorten the release or zone name" $name $zone) }}
  {{- end }}
{{- end }}

{{- $replicas := int (.Values.config.replicas | default 3) }}
{{- if lt $nodes $replicas }}
  {{- fail (printf "%d nodes cannot hold %d replicas; add nodes, or lower the replication factor and set config.replicas to it" $nodes $replicas) }}
{{- end }}

{{- if ne (empty .Values.security.tlsSecret) (empty .Values.security.usersSecret) }}
  {{- fail "set both security.tlsSecret and security.usersSecret, or neither" }}
{{- end }}

{{- range list "name" "data" "zone" "seeds" "host" "advertised-host" "port" "http.host" "http.port" "resp.port" "join" "instance-id" "replace" "http.token" "http.token-file" "security" "users" "tls.certificate" "tls.key" "tls.trust" }}
  {{- if hasKey $.Values.config . }}
    {{- fail (printf "the chart manages the setting '%s'; remove it from config" .) }}
  {{- end }}
{{- end }}

{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $zone := dig "metadata" "labels" "murmur.io/zone" "" . }}
  {{- if and (eq .metadata.name (printf "%s-%s" $name $zone)) (not (hasKey $.Values.zones $zone)) }}
    {{- fail (printf "zone %s still has nodes; decommission them with 'murmur leave' and delete the StatefulSet %s first" $zone .metadata.name) }}
  {{- end }}
{{- end }}
