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

{{- $security := .Values.security }}
{{- if include "murmur.hasTls" . }}
  {{- if and $security.nodeCaSecret (not $security.tlsSecret) }}
    {{- fail "security.nodeCaSecret needs security.tlsSecret, with a certificate from that CA" }}
  {{- end }}
  {{- if and $security.nodeCaSecret (hasKey .Values.config "tls.peer-trust") }}
    {{- fail "set only one of security.nodeCaSecret and the setting tls.peer-trust" }}
  {{- end }}
  {{- if not (or $security.usersSecret $security.users) }}
    {{- fail "set security.users or security.usersSecret" }}
  {{- end }}
  {{- $hasMonitor := and (not $security.usersSecret) (hasKey $security.users "monitor") }}
  {{- if and .Values.serviceMonitor.enabled (not $hasMonitor) (not .Values.serviceMonitor.tokenSecret) }}
    {{- fail "set serviceMonitor.tokenSecret to a Secret with the token of a user who has the permission monitor" }}
  {{- end }}
{{- end }}

{{- if and .Values.backup.schedule (eq (empty .Values.backup.s3) (empty .Values.backup.volumeClaim)) }}
  {{- fail "backup.schedule needs exactly one of backup.s3 and backup.volumeClaim" }}
{{- end }}
{{- if and .Values.backup.schedule (gt (len (print $name "-backup")) 52) }}
  {{- fail (printf "the CronJob name %s-backup exceeds 52 characters; shorten the release name" $name) }}
{{- end }}

{{- range list "name" "data" "zone" "seeds" "host" "advertised-host" "port" "http.host" "http.port" "resp.port" "join" "instance-id" "replace" "http.token" "http.token-file" "security" "users" "tls.certificate" "tls.key" "tls.trust" }}
  {{- if hasKey $.Values.config . }}
    {{- fail (printf "the chart manages the setting '%s'; remove it from config" .) }}
  {{- end }}
{{- end }}
