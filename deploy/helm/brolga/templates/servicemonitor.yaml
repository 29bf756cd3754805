{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "brolga.fullname" . }}
  {{- include "brolga.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The headless Service includes dedicated controllers and pods that are not ready.
  selector:
    matchLabels:
      {{- include "brolga.selector" . | nindent 6 }}
      app.kubernetes.io/component: headless
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # deploy/monitoring/alerts.yml expects this job name.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: brolga
{{- end }}
