{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "murmur.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "murmur.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The other nodes, and the rollout and backup Jobs.
    - from:
        - podSelector:
            matchLabels:
              {{- include "murmur.labels" . | nindent 14 }}
    - from: {{ .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toJson }}
      ports: [{port: 7101}, {port: 6379}, {port: 16379}, {port: 26379}]
    {{- /* A rule with an empty list would allow all sources. */}}
    {{- with .Values.networkPolicy.httpClients }}
    - from: {{ toJson . }}
      ports: [{port: 8101}]
    {{- end }}
{{- end }}
