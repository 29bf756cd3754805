{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "brolga.fullname" . }}
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "brolga.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The release's nodes and Jobs may use all ports.
    - from:
        - podSelector:
            matchLabels:
              {{- include "brolga.selector" . | nindent 14 }}
            matchExpressions:
              - {key: app.kubernetes.io/component, operator: NotIn, values: [console, schema-registry, http-proxy, table-writer]}
    # The standalone services are clients. The console also reads the brokers' metrics.
    - from:
        - podSelector:
            matchLabels:
              {{- include "brolga.selector" . | nindent 14 }}
      ports:
        - port: 9092
        - port: 8081
        - port: 9404
    - ports:
        - port: 9092
        {{- if .Values.console.enabled }}
        - port: 8080
        {{- end }}
        {{- if .Values.schemaRegistry.enabled }}
        - port: 8081
        {{- end }}
        {{- if (.Values.httpProxy).enabled }}
        - port: 8082
        {{- end }}
        {{- if or (.Values.tables).url (.Values.tableWriter).enabled }}
        - port: 8181
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    # The metrics need no login, and reveal the names of topics and groups.
    - ports:
        - port: 9404
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- if .Values.external.enabled }}
    - ports:
        - port: 9094
    {{- end }}
{{- end }}
