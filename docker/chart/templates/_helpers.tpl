{{- define "murmur.name" -}}
{{ .Release.Name }}{{ if not (contains "murmur" .Release.Name) }}-murmur{{ end }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "murmur.domain" -}}
{{ include "murmur.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "murmur.tokenSecret" -}}
{{ .Values.httpTokenSecret | default (printf "%s-http-token" (include "murmur.name" .)) }}
{{- end }}

{{- define "murmur.labels" -}}
app.kubernetes.io/name: murmur
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "murmur.nodeLabels" -}}
{{ include "murmur.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/*
The first node of each zone, and further nodes if that gives fewer than three seeds: a single seed that lost its volume
would found a second cluster. With three zones, scaling does not change the seeds, and so restarts no pod.
*/}}
{{- define "murmur.seeds" -}}
{{- $seeds := list }}
{{- range $ordinal := until 3 }}
  {{- range $zone, $values := $.Values.zones }}
    {{- if and (lt $ordinal (int $values.nodes)) (or (eq $ordinal 0) (lt (len $seeds) 3)) }}
      {{- $seeds = append $seeds (printf "%s-%s-%d.%s:7101" (include "murmur.name" $) $zone $ordinal (include "murmur.domain" $)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- join "," $seeds }}
{{- end }}

{{/* The pod fields that the nodes and the rollout Job share. */}}
{{- define "murmur.pod" -}}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The container fields that the nodes and the rollout Job share. */}}
{{- define "murmur.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The environment variables that both a node and the administrative commands read. */}}
{{- define "murmur.credentials" -}}
- name: MURMUR_HTTP_TOKEN
  valueFrom:
    secretKeyRef: {name: {{ include "murmur.tokenSecret" . | quote }}, key: token}
{{- if .Values.security.tlsSecret }}
- {name: MURMUR_TLS_TRUST, value: /etc/murmur/tls/ca.crt}
{{- end }}
{{- end }}
