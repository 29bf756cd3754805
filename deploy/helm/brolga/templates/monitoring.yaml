{{- /* The files are copies of those in deploy/monitoring. The values are missing after helm upgrade --reuse-values. */}}
{{- $name := include "brolga.fullname" . }}
{{- $cluster := include "brolga.clusterLabel" . }}
{{- if (.Values.prometheusRule).enabled }}
{{- if not .Values.serviceMonitor.enabled }}
{{- fail "prometheusRule.enabled requires serviceMonitor.enabled, which collects the metrics that the rules use" }}
{{- end }}
{{- /* Each release has its own rules, which select only its series. Otherwise, two releases would raise every alert twice. */}}
{{- $scope := printf `namespace="%s",service=~"%s-(headless|(console|schema-registry|http-proxy|table-writer)-metrics)"` .Release.Namespace $name }}
{{- $rules := .Files.Get "files/alerts.yml" | fromYaml }}
{{- range $rules.groups }}
{{- range .rules }}
{{- $expr := regexReplaceAll `\b(up|(?:brolga|kafka|process)_\w+)([^{\w]|$)` .expr "${1}{}${2}" }}
{{- $expr = $expr | replace "{" (printf "{%s," $scope) | replace ",}" "}" }}
{{- /* Unlike the general rules, these know which jobs should exist, so they also notice one that has never had a target. */}}
{{- if eq .alert "KafkaClusterMissing" }}
{{- $expr = printf `absent(up{job="brolga",namespace="%s",service="%s-headless"})` $.Release.Namespace $name }}
{{- else if eq .alert "BrolgaServiceUnreachable" }}
{{- range $component, $service := include "brolga.services" $ | fromJson }}
{{- $expr = printf `%s or absent(up{job="brolga-%s",namespace="%s",service="%s-metrics"})` $expr $component $.Release.Namespace $service.name }}
{{- end }}
{{- end }}
{{- if contains "absent(" $expr }}
{{- $_ := set .labels "cluster" $cluster }}
{{- $_ = set .annotations "summary" (regexReplaceAll `^{{.*?}}` .annotations.summary $cluster) }}
{{- end }}
{{- $_ := set . "expr" $expr }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "brolga.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if (.Values.grafanaDashboard).enabled }}
{{- /* Grafana needs a distinct uid and title for each release's copy, which offers only that release's cluster. */}}
{{- $uid := print "brolga-" (sha256sum $cluster | trunc 12) }}
{{- $text := .Files.Get "files/grafana-dashboard.json" }}
{{- $dashboard := $text | replace `label_values(up{` (printf `label_values(up{cluster=\"%s\",` $cluster) | fromJson }}
{{- $_ := set $dashboard "uid" $uid }}
{{- $_ = set $dashboard "title" (print "brolga " $cluster) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  {{- include "brolga.metadata" . | nindent 2 }}
    {{- .Values.grafanaDashboard.labels | default (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
data:
  {{ $uid }}.json: {{ toJson $dashboard | quote }}
{{- end }}
