{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "murmur.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name
  # Matches only the headless Service, so that each node is scraped once.
  selector:
    matchLabels:
      {{- include "murmur.nodeLabels" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # Names a node after its pod, because its IP address changes.
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
      {{- if include "murmur.hasTls" . }}
      scheme: https
      authorization:
        {{- with .Values.serviceMonitor.tokenSecret }}
        credentials: {name: {{ quote . }}, key: token}
        {{- else }}
        credentials: {name: {{ include "murmur.name" . }}-user-monitor, key: password}
        {{- end }}
      tlsConfig:
        # Any name that the certificate's wildcard matches.
        serverName: metrics.{{ include "murmur.domain" . }}
        ca:
          secret: {name: {{ include "murmur.nodeCaSecret" . | quote }}, key: ca.crt}
      {{- end }}
{{- end }}
