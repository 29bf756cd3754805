{{- $name := include "brolga.fullname" . -}}
{{- $services := include "brolga.services" . | fromJson -}}
# Gives each pod a DNS name. Nodes must reach each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  {{- include "brolga.metadata" . | nindent 2 }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    brolga.io/node: "true"
  ports:
    - {name: tcp-internal, port: 9091, targetPort: internal}
    - {name: tcp-kafka, port: 9092, targetPort: kafka}
    - {name: tcp-controller, port: 9093, targetPort: controller}
    - {name: metrics, port: 9404, targetPort: metrics}
---
# The bootstrap address of clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    {{- /* A named port routes only to the pods that declare it, so the registry has the same address wherever it runs. */}}
    {{- if not (hasKey $services "schema-registry") }}
    app.kubernetes.io/component: broker
    {{- end }}
  ports:
    - {name: tcp-kafka, port: 9092, targetPort: kafka}
    {{- if .Values.schemaRegistry.enabled }}
    - {name: registry, port: 8081, targetPort: registry}
    {{- end }}
    {{- if (.Values.tables).url }}
    - {name: catalog, port: 8181, targetPort: catalog}
    {{- end }}
{{- if .Values.console.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-console
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  # Each process keeps its own login sessions.
  sessionAffinity: ClientIP
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    app.kubernetes.io/component: {{ ternary "console" "broker" (hasKey $services "console") }}
  ports:
    - {name: console, port: 8080, targetPort: console}
{{- end }}
{{- range $component, $service := $services }}
---
# The metrics have no login, so they are not on the Service that users expose.
apiVersion: v1
kind: Service
metadata:
  name: {{ $service.name }}-metrics
  {{- include "brolga.metadata" $ | nindent 2 }}
    app.kubernetes.io/component: {{ $component }}-metrics
spec:
  clusterIP: None
  selector:
    {{- include "brolga.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
  ports:
    - {name: metrics, port: 9404, targetPort: metrics}
{{- end }}
{{- if hasKey $services "schema-registry" }}
---
# For an Ingress and kubectl port-forward, which need a Service that selects only the registry.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-schema-registry
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    app.kubernetes.io/component: schema-registry
  ports:
    - {name: registry, port: 8081, targetPort: registry}
{{- end }}
{{- if hasKey $services "http-proxy" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-http-proxy
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  # Each process keeps its own consumer instances.
  sessionAffinity: ClientIP
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    app.kubernetes.io/component: http-proxy
  ports:
    - {name: http-proxy, port: 8082, targetPort: http-proxy}
{{- end }}
{{- if hasKey $services "table-writer" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-table-writer
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "brolga.selector" . | nindent 4 }}
    app.kubernetes.io/component: table-writer
  ports:
    - {name: table-writer, port: 8181, targetPort: table-writer}
{{- end }}
{{- with $external := .Values.external }}
{{- range $ordinal := until (ternary (int $.Values.replicas) 0 .enabled) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $ordinal }}-external
  {{- include "brolga.metadata" $ | nindent 2 }}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ replace "{ordinal}" (toString $ordinal) $value | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # A broker that is still catching up already leads some partitions.
  publishNotReadyAddresses: true
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "brolga.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}
  ports:
    - name: tcp-external
      port: {{ int $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
