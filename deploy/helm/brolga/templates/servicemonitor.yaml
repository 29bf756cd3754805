{{- if .Values.serviceMonitor.enabled }}
{{- $cluster := include "brolga.clusterLabel" . | quote }}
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
      # deploy/monitoring/alerts.yml expects these labels.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: brolga
        - action: replace
          targetLabel: cluster
          replacement: {{ $cluster }}
        # A replaced pod has a new address, which would hide that it keeps restarting.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
{{- range $component, $service := include "brolga.services" . | fromJson }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $service.name }}
  {{- include "brolga.metadata" $ | nindent 2 }}
    {{- with $.Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "brolga.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}-metrics
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ $.Values.serviceMonitor.interval }}
      # In the nodes' job, a running service would hide that all nodes are down.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: brolga-{{ $component }}
        - action: replace
          targetLabel: cluster
          replacement: {{ $cluster }}
      {{- if eq $component "console" }}
      # The console labels each cluster that it watches, and calls that of this release "brolga".
      honorLabels: true
      metricRelabelings:
        - action: replace
          sourceLabels: [cluster]
          regex: brolga
          targetLabel: cluster
          replacement: {{ $cluster }}
        # The other alerts use the nodes' metrics, and would otherwise fire twice.
        - action: keep
          sourceLabels: [finding]
          regex: "|group_.*|connect.*|writes_rejected|status_unknown"
      {{- end }}
{{- end }}
{{- end }}
