{{- $name := include "murmur.name" . }}
{{- $sets := list }}
{{- $pods := list }}
{{- range $zone, $values := .Values.zones }}
  {{- $sets = append $sets (printf "%s-%s" $name $zone) }}
  {{- range until (int $values.nodes) }}
    {{- $pods = append $pods (printf "%s-%s-%d" $name $zone .) }}
  {{- end }}
{{- end }}
# The Job records here that the cluster exists, and then never creates another, even if all volumes are lost.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ toJson $sets }}}
  - {apiGroups: [apps], resources: [statefulsets/scale], verbs: [patch], resourceNames: {{ toJson $sets }}}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-rollout]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
    # Argo CD would run a post-install hook only when the pods are ready, which they are not before this Job has run.
    argocd.argoproj.io/hook: Sync
spec:
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- include "murmur.labels" . | nindent 8 }}
        app.kubernetes.io/component: rollout
    spec:
      {{- include "murmur.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-rollout
      restartPolicy: Never
      containers:
        - name: rollout
          {{- include "murmur.container" . | nindent 10 }}
          resources: {{ toJson .Values.rollout.resources }}
          args:
            - rollout
            - --domain={{ include "murmur.domain" . }}
            - --state={{ $name }}-rollout
            {{- if .Values.rollout.allowDowntime }}
            - --allow-downtime
            {{- end }}
            {{- range $zone, $values := .Values.zones }}
            - {{ $name }}-{{ $zone }}={{ $values.nodes }}
            {{- end }}
          env:
            - {name: MURMUR_JAVA_OPTIONS, value: "-Xmx96m -XX:TieredStopAtLevel=1"}
            {{- include "murmur.credentials" . | nindent 12 }}
          volumeMounts:
            {{- include "murmur.volumeMounts" . | nindent 12 }}
      volumes:
        {{- include "murmur.jobVolumes" . | nindent 8 }}
