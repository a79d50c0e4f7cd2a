{{- if not .Values.httpTokenSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (include "murmur.tokenSecret" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "murmur.tokenSecret" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
data:
  token: {{ dig "data" "token" (randAlphaNum 43 | b64enc) $existing | quote }}
{{- end }}
