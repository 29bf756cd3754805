{{- /* helm test checks the cluster as a client. brolga doctor only reads, and Helm deletes the Job after printing its log. */ -}}
{{- $service := printf "%s.%s:9092" (include "brolga.fullname" .) (include "brolga.serviceDomain" .) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "brolga.fullname" . }}-test
  {{- include "brolga.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  template:
    {{- include "brolga.jobPod" . | nindent 4 }}
          command: [brolga, doctor]
          args:
            {{- /* An existing certificate is only known to include the names of the pods. */}}
            - --bootstrap-server={{ ternary $service (include "brolga.internalBootstrap" . | replace ":9091" ":9092") (empty .Values.tls.existingSecret) }}
            {{- if .Values.tls.enabled }}
            - --tls-ca=/etc/brolga/tls/{{ ternary "tls.crt" "ca.crt" (empty .Values.tls.existingSecret) }}
            {{- end }}
            {{- if .Values.auth.enabled }}
            - --sasl-user=admin
            - --sasl-password-file=/etc/brolga/auth/admin-password
            {{- end }}
          volumeMounts:
            {{- include "brolga.secretMounts" . | trim | nindent 12 }}
      volumes:
        {{- include "brolga.secretVolumes" (dict "root" . "job" true "optional" false "user" "admin") | trim | nindent 8 }}
