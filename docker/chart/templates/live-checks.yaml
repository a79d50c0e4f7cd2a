{{- /* Compares the values with the running release, and rejects upgrades that would stop nodes or lock out clients. */}}
{{- $name := include "murmur.name" . }}
{{- $mode := include "murmur.securityMode" . }}
{{- $security := .Values.security }}
{{- $policy := .Values.networkPolicy }}
{{- $hasDefaultClients := and $policy.enabled (not $policy.clients) }}
{{- $chooseClients := "list them in networkPolicy.clients ([{podSelector: {}}] for this namespace, [{namespaceSelector: {}}] for all), and the users of the HTTP port in networkPolicy.httpClients, or set networkPolicy.enabled=false" }}
{{- $sets := lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}

{{- /* With a cluster, even an empty list has a kind. */}}
{{- if not (or $sets .Values.allowOfflineRendering) }}
  {{- $otherwise := "To inspect the output, set allowOfflineRendering=true" }}
  {{- if and (ne $mode "off") (not (and $security.tlsSecret $security.usersSecret .Values.httpTokenSecret)) }}
    {{- fail (printf "without access to the cluster, each rendering would replace the credentials and lock out clients; set security.tlsSecret, security.usersSecret and httpTokenSecret. A running cluster without security needs security.mode=off or optional. %s" $otherwise) }}
  {{- end }}
  {{- if not .Values.httpTokenSecret }}
    {{- fail (printf "without access to the cluster, each rendering would replace the HTTP token, and the nodes would reject the Jobs; set httpTokenSecret. %s" $otherwise) }}
  {{- end }}
  {{- if $hasDefaultClients }}
    {{- fail (printf "without access to the cluster, the chart cannot tell whether the NetworkPolicy is new and would lock out clients; %s. %s" $chooseClients $otherwise) }}
  {{- end }}
{{- end }}

{{- range $sets.items }}
  {{- $zone := dig "metadata" "labels" "murmur.io/zone" "" . }}
  {{- if and (eq .metadata.name (printf "%s-%s" $name $zone)) (not (hasKey $.Values.zones $zone)) }}
    {{- fail (printf "zone %s still has nodes; decommission them with 'murmur ring leave' and delete the StatefulSet %s first" $zone .metadata.name) }}
  {{- end }}
{{- end }}

{{- if and $sets .Release.IsUpgrade }}
  {{- /* Includes the pods, because the previous rollout may be incomplete. */}}
  {{- range $object := concat ($sets.items | default list) ((lookup "v1" "Pod" .Release.Namespace "").items | default list) }}
    {{- $pod := dig "spec" "template" "spec" $object.spec $object }}
    {{- if eq (dig "spec" "serviceName" ($pod.subdomain | default "") $object) (printf "%s-nodes" $name) }}
      {{- $running := "off" }}
      {{- range $pod.containers }}
        {{- range .env }}
          {{- if eq .name "MURMUR_SECURITY" }}{{ $running = .value }}{{ end }}
        {{- end }}
      {{- end }}
      {{- if has (list $running $mode) (list (list "on" "off") (list "off" "on")) }}
        {{- fail (printf "%s runs with security %s, and could not communicate with nodes that have it %s. To keep it %s, set security.mode=%s. To change it without downtime, upgrade with security.mode=optional, wait for the rollout, switch all clients, and then upgrade with security.mode=%s" $object.metadata.name $running $mode $running $running $mode) }}
      {{- end }}
    {{- end }}
  {{- end }}

  {{- range $set := $sets.items }}
    {{- if and (ne $mode "off") (eq (toString $set.spec.serviceName) (printf "%s-nodes" $name)) }}
      {{- range $volume := $set.spec.template.spec.volumes }}
        {{- $value := printf "%sSecret" $volume.name }}
        {{- $secret := dig "secret" "secretName" "" $volume }}
        {{- if and (has $volume.name (list "tls" "users")) (not (get $security $value)) (ne $secret (include (print "murmur." $value) $)) }}
          {{- fail (printf "the nodes use the Secret %s, and a generated one would lock out their clients; set security.%s=%s" $secret $value $secret) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}

  {{- if and $hasDefaultClients (not (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace $name)) }}
    {{- fail (printf "this upgrade adds a NetworkPolicy, which could lock out clients; %s" $chooseClients) }}
  {{- end }}
{{- end }}
