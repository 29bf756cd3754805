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
{{- if hasKey (include "brolga.services" . | fromJson) "console" }}
---
# The standalone console exports the lag of groups, and the findings about groups and connectors.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "brolga.fullname" . }}-console
  {{- include "brolga.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "brolga.selector" . | nindent 6 }}
      app.kubernetes.io/component: console-metrics
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # In the nodes' job, a running console would hide that all nodes are down.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: brolga-console
      # The nodes export the other findings, which would otherwise alert twice.
      metricRelabelings:
        - action: keep
          sourceLabels: [finding]
          regex: "|group_.*|connect.*"
{{- end }}
{{- end }}
