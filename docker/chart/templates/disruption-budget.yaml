# One budget for all zones, because any two nodes in different zones may share keys.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "murmur.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # Otherwise two crashing pods could never be replaced.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "murmur.nodeLabels" . | nindent 6 }}
