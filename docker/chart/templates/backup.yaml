{{- $backup := .Values.backup }}
{{- if $backup.schedule }}
{{- $name := print (include "murmur.name" .) "-backup" }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "murmur.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  timeZone: Etc/UTC
  # Of two overlapping backups, one would fail.
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # Also fails a Job whose pod cannot start, which would block all later backups.
      activeDeadlineSeconds: {{ int $backup.deadlineSeconds }}
      template:
        metadata:
          labels:
            {{- include "murmur.labels" . | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "murmur.pod" . | nindent 10 }}
          serviceAccountName: {{ $backup.serviceAccount.name | default $name | quote }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "murmur.container" . | nindent 14 }}
              resources: {{ toJson $backup.resources }}
              # Tries each seed, because the command must stay with one node, and that node may be down.
              command:
                - bash
                - -c
                - |
                  for node in {{ include "murmur.seeds" . | replace ":7101" ":8101" | replace "," " " }}; do
                    murmur "$@" --http "$node" && exit
                  done
                - backup-job
              args:
                - backup
                - create
                - {{ $backup.s3 | default "/backups" | quote }}
                {{- with $backup.keep }}
                - --keep={{ int . }}
                {{- end }}
                {{- if $backup.keySecret }}
                - --key-file=/etc/murmur/backup/backup.key
                {{- end }}
              env:
                {{- include "murmur.credentials" . | nindent 16 }}
                {{- range $variable, $value := $backup.env }}
                - {name: {{ quote $variable }}, value: {{ quote $value }}}
                {{- end }}
              {{- with $backup.envSecret }}
              envFrom:
                - secretRef: {name: {{ quote . }}}
              {{- end }}
              volumeMounts:
                {{- include "murmur.volumeMounts" . | nindent 16 }}
                {{- if $backup.volumeClaim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
                {{- if $backup.keySecret }}
                - {name: key, mountPath: /etc/murmur/backup, readOnly: true}
                {{- end }}
          volumes:
            {{- include "murmur.jobVolumes" . | nindent 12 }}
            {{- with $backup.volumeClaim }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote . }}}
            {{- end }}
            {{- with $backup.keySecret }}
            - name: key
              secret: {secretName: {{ quote . }}, defaultMode: 0440}
            {{- end }}
{{- end }}
