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

{{/* Returns on, optional or off. YAML reads an unquoted on or off as a boolean. */}}
{{- define "murmur.securityMode" -}}
{{- $mode := .Values.security.mode }}
{{- if kindIs "invalid" $mode }}
  {{- fail "security.mode is not set; set it to on, optional or off" }}
{{- end }}
{{- get (dict "true" "on" "false" "off") (toString $mode) | default $mode }}
{{- end }}

{{/* Returns an empty string if the nodes have no certificates and users. */}}
{{- define "murmur.hasTls" -}}
{{ if ne (include "murmur.securityMode" .) "off" }}true{{ end }}
{{- end }}

{{- define "murmur.tlsSecret" -}}
{{ .Values.security.tlsSecret | default (printf "%s-generated-tls" (include "murmur.name" .)) }}
{{- end }}

{{- define "murmur.usersSecret" -}}
{{ .Values.security.usersSecret | default (printf "%s-generated-users" (include "murmur.name" .)) }}
{{- end }}

{{/* The Secret whose ca.crt verifies the certificate of a node. */}}
{{- define "murmur.nodeCaSecret" -}}
{{ .Values.security.nodeCaSecret | default (include "murmur.tlsSecret" .) }}
{{- end }}

{{/* Generated Secrets outlive the release, as its volumes do, because clients depend on them. */}}
{{- define "murmur.keptMetadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "murmur.labels" . | nindent 2 }}
annotations:
  helm.sh/resource-policy: keep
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
The first node of each zone, and further nodes if that gives fewer than three seeds: a node that has lost its volume
needs another seed to find the cluster. With three zones, scaling does not change the seeds, and so restarts no pod.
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

{{/* The pod fields that the nodes and the Jobs share. */}}
{{- define "murmur.pod" -}}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The container fields that the nodes and the Jobs share. */}}
{{- define "murmur.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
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
{{- if include "murmur.hasTls" . }}
- {name: MURMUR_TLS_TRUST, value: /etc/murmur/tls/ca.crt}
{{- end }}
{{- end }}

{{/* The volumes of a Job. It gets the CA certificate, but not the key of the nodes. */}}
{{- define "murmur.jobVolumes" -}}
- {name: tmp, emptyDir: {}}
{{- if include "murmur.hasTls" . }}
- name: tls
  secret:
    secretName: {{ include "murmur.nodeCaSecret" . | quote }}
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end }}

{{- define "murmur.volumeMounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if include "murmur.hasTls" . }}
- {name: tls, mountPath: /etc/murmur/tls, readOnly: true}
{{- end }}
{{- end }}
