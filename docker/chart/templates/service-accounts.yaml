{{- $accounts := dict (include "murmur.name" .) .Values.serviceAccount }}
{{- if .Values.backup.schedule }}
  {{- $_ := set $accounts (print (include "murmur.name" .) "-backup") .Values.backup.serviceAccount }}
{{- end }}
{{- range $name, $account := $accounts }}
{{- if not $account.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" $ | nindent 4 }}
  {{- with $account.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- end }}
