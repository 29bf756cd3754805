{{/* Prefix of all object names. The limit leaves room for suffixes, ordinals and revision hashes. */}}
{{- define "brolga.fullname" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-brolga" .Release.Name) (contains "brolga" .Release.Name)) -}}
{{- if or (gt (len $name) 40) (not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name)) -}}
{{- fail (printf "the name %s must start with a letter and have at most 40 letters, digits and hyphens: set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "brolga.selector" -}}
app.kubernetes.io/name: brolga
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "brolga.labels" -}}
{{ include "brolga.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "brolga.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "brolga.labels" . | nindent 2 }}
{{- end -}}

{{/* The name of the cluster in metrics and alerts. */}}
{{- define "brolga.clusterLabel" -}}
{{ .Release.Namespace }}/{{ include "brolga.fullname" . }}
{{- end -}}

{{/* DNS suffix of the release's Services. */}}
{{- define "brolga.serviceDomain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* DNS suffix of the release's pods. */}}
{{- define "brolga.podDomain" -}}
{{ include "brolga.fullname" . }}-headless.{{ include "brolga.serviceDomain" . }}
{{- end -}}

{{- define "brolga.voterCount" -}}
{{- .Values.controllers.replicas | default (ternary 3 1 (or .Values.controllers.dedicated (ge (int .Values.replicas) 3))) | int -}}
{{- end -}}

{{/* The voters in the format of controller.quorum.voters. */}}
{{- define "brolga.voters" -}}
{{- $dedicated := .Values.controllers.dedicated -}}
{{- $set := printf "%s%s" (include "brolga.fullname" .) (ternary "-controller" "" $dedicated) -}}
{{- $voters := list -}}
{{- range until (include "brolga.voterCount" . | int) -}}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" (add . (ternary 3000 $.Values.firstNodeId $dedicated)) $set . (include "brolga.podDomain" $)) -}}
{{- end -}}
{{- join "," $voters -}}
{{- end -}}

{{/* Internal listeners of the first brokers, for the Jobs. */}}
{{- define "brolga.internalBootstrap" -}}
{{- $brokers := list -}}
{{- range until (min 3 .Values.replicas | int) -}}
{{- $brokers = append $brokers (printf "%s-%d.%s:9091" (include "brolga.fullname" $) . (include "brolga.podDomain" $)) -}}
{{- end -}}
{{- join "," $brokers -}}
{{- end -}}

{{- define "brolga.protocol" -}}
{{ ternary "SASL_" "" .Values.auth.enabled }}{{ ternary "SSL" "PLAINTEXT" .Values.tls.enabled }}
{{- end -}}

{{/* Changes whenever restarted nodes could no longer connect to the others. */}}
{{- define "brolga.security" -}}
{{ include "brolga.protocol" . }}{{ if .Values.tls.enabled }} with {{ ternary "generated" "existing" (empty .Values.tls.existingSecret) }} certificates{{ end }}
{{- end -}}

{{- define "brolga.layout" -}}
controllers.dedicated={{ .Values.controllers.dedicated }}, firstNodeId={{ int .Values.firstNodeId }}, persistence.enabled={{ .Values.persistence.enabled }}
{{- end -}}

{{- define "brolga.image" -}}
{{- with .Values.image -}}
image: {{ ternary (printf "%s:%v" .repository (.tag | default $.Chart.AppVersion)) (printf "%s@%s" .repository .digest) (empty .digest) | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end -}}
{{- end -}}

{{- define "brolga.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (ternary (include "brolga.fullname" .) "default" .Values.serviceAccount.create) }}
{{- end -}}

{{/* Not empty if brokers read their load balancer's address from the Kubernetes API. */}}
{{- define "brolga.readsServices" -}}
{{- with .Values.external }}{{ if and .enabled (eq .type "LoadBalancer") (not .host) }}true{{ end }}{{ end -}}
{{- end -}}

{{- define "brolga.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "brolga.fullname" .)) }}
{{- end -}}

{{- define "brolga.caSecret" -}}
{{ .Values.tls.caSecret | default (printf "%s-ca" (include "brolga.fullname" .)) }}
{{- end -}}

{{/* The nodes' users, separated by commas. Nodes log in as the first. */}}
{{- define "brolga.nodeUsers" -}}
{{ .Values.auth.nodeUsers | default (list "node") | join "," }}
{{- end -}}

{{/* Takes (list $ user). */}}
{{- define "brolga.userSecret" -}}
{{- $user := index . 1 -}}
{{ $user.existingSecret | default (printf "%s-user-%s" (include "brolga.fullname" (first .)) (regexReplaceAll "[^a-z0-9]+" (lower $user.name) "-")) }}
{{- end -}}

{{/* A configuration value as text. Helm reads numbers as floats, which toString would print as 6.048e+08. */}}
{{- define "brolga.configValue" -}}
{{- if kindIs "string" . }}{{ . }}{{ else if kindIs "slice" . }}{{ join "," . }}{{ else }}{{ toJson . }}{{ end -}}
{{- end -}}

{{- define "brolga.secretArgs" -}}
{{- if .Values.tls.enabled }}
- {{ ternary "--ca-dir" "--tls-dir" (empty .Values.tls.existingSecret) }}=/etc/brolga/tls
{{- end }}
{{- if .Values.auth.enabled }}
- --auth-dir=/etc/brolga/auth
{{- if ne (include "brolga.nodeUsers" .) "node" }}
- --node-users={{ include "brolga.nodeUsers" . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "brolga.secretMounts" -}}
{{- if .Values.tls.enabled }}
- name: tls
  mountPath: /etc/brolga/tls
  readOnly: true
{{- end }}
{{- if .Values.auth.enabled }}
- name: auth
  mountPath: /etc/brolga/auth
  readOnly: true
{{- end }}
{{- end -}}

{{/* Takes (dict "root" $ "job" bool "optional" bool "user" name). A Job gets no private key, and one password, by default the nodes'. */}}
{{- define "brolga.secretVolumes" -}}
{{- $values := .root.Values -}}
{{- if $values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ $values.tls.existingSecret | default (include "brolga.caSecret" .root) | quote }}
    optional: {{ .optional }}
    {{- if .job }}
    {{- $trusted := ternary "tls.crt" "ca.crt" (empty $values.tls.existingSecret) }}
    items:
      - key: {{ $trusted }}
        path: {{ $trusted }}
    {{- end }}
{{- end }}
{{- if $values.auth.enabled }}
- name: auth
  secret:
    secretName: {{ include "brolga.authSecret" .root | quote }}
    optional: {{ .optional }}
    {{- if .job }}
    {{- $user := .user | default (include "brolga.nodeUsers" .root | splitList "," | first) }}
    items:
      - key: {{ $user }}-password
        path: {{ $user }}-password
    {{- end }}
{{- end }}
{{- end -}}

{{/* Settings that all pods share. Service links would define variables such as KAFKA_PORT, which look like configuration. */}}
{{- define "brolga.podSpec" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- end -}}

{{- define "brolga.placement" -}}
{{- with .nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The start of a Job's pod template, up to and including the common settings of its container. */}}
{{- define "brolga.jobPod" -}}
metadata:
  labels:
    {{- include "brolga.selector" . | nindent 4 }}
    app.kubernetes.io/component: job
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.jobs.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "brolga.podSpec" . | nindent 2 }}
  {{- include "brolga.placement" .Values | trim | nindent 2 }}
  containers:
    - name: brolga
      {{- include "brolga.image" . | nindent 6 }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      resources:
        {{- toYaml .Values.jobs.resources | nindent 8 }}
      terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}

{{/* The kind of store to which the values under storage apply: azure or s3. */}}
{{- define "brolga.storeKind" -}}
{{ ternary "azure" "s3" (hasPrefix "abfss://" (or .Values.storage.url (.Values.tables).url "")) }}
{{- end -}}
