{{/* Not empty if the console and the schema registry run in their own Deployments. */}}
{{- define "brolga.standalone" -}}
{{- $default := or .Values.controllers.dedicated (gt (int .Values.replicas) 1) -}}
{{- if ternary .Values.standaloneServices $default (kindIs "bool" .Values.standaloneServices) }}true{{ end -}}
{{- end -}}

{{/*
The enabled standalone services as JSON, by component. The defaults repeat those in values.yaml, which helm upgrade
--reuse-values does not apply to a release of an earlier chart.
*/}}
{{- define "brolga.services" -}}
{{- $all := dict -}}
{{- $topics := dict "resource" "topic" "name" "*" -}}
{{- $describe := dict "operations" (list "Describe") -}}
{{- $configs := dict "operations" (list "Describe" "DescribeConfigs") -}}
{{- $console := dict "port" 8080 "portName" "console" "replicas" 1 "acls" (list
  (merge (dict "resource" "cluster") $configs)
  (merge (dict) $topics $configs)
  (merge (dict "resource" "group" "name" "*") $describe)
  (merge (dict "resource" "transactionalId" "name" "*") $describe)
) -}}
{{- /* The brokers validate records as the registry's user, which must therefore be able to read every subject. */ -}}
{{- $registry := dict "port" 8081 "portName" "registry" "replicas" 2 "acls" (list
  (dict "resource" "topic" "name" "_schemas" "operations" (list "Create" "Read" "Write" "DescribeConfigs"))
  (merge (dict) $topics $describe)
) -}}
{{- $proxy := dict "port" 8082 "portName" "http-proxy" "replicas" 1 -}}
{{- $reads := list (dict "resource" "group" "name" "brolga-tables" "operations" (list "Read")) -}}
{{- range (.Values.tableWriter).topics -}}
{{- $reads = append $reads (dict "resource" "topic" "name" . "operations" (list "Read")) -}}
{{- end -}}
{{- /* The registry authorizes a subject as the topic with its name, without -key or -value. */ -}}
{{- range (.Values.tableWriter).sharedSubjects -}}
{{- $acl := dict "resource" "topic" "name" (regexReplaceAll "-(key|value)$" . "") "operations" (list "Describe") -}}
{{- if and (hasSuffix "*" .) (ne . "*") -}}
{{- $acl = merge (dict "name" (trimSuffix "*" .) "patternType" "prefixed") $acl -}}
{{- end -}}
{{- $reads = append $reads $acl | uniq -}}
{{- end -}}
{{- $writer := dict "port" 8181 "portName" "table-writer" "replicas" 1 "acls" $reads -}}
{{- range $component, $pair := dict
  "console" (list .Values.console $console)
  "schema-registry" (list .Values.schemaRegistry $registry)
  "http-proxy" (list (.Values.httpProxy | default dict) $proxy)
  "table-writer" (list (.Values.tableWriter | default dict) $writer)
-}}
{{- if and (first $pair).enabled (or (eq $component "http-proxy" "table-writer") (include "brolga.standalone" $)) -}}
{{- $resources := dict "requests" (dict "cpu" "50m" "memory" "128Mi") "limits" (dict "memory" "1Gi") -}}
{{- $service := merge (deepCopy (first $pair)) (last $pair) (dict "resources" $resources) -}}
{{- $name := printf "%s-%s" (include "brolga.fullname" $) $component -}}
{{- $_ := set $service "name" $name -}}
{{- /* The HTTP proxy has no user, because it connects only as its callers. */ -}}
{{- if $service.acls -}}
{{- $_ = set $service "user" (dict "name" (print "brolga-" $component) "existingSecret" $service.existingSecret "acls" $service.acls) -}}
{{- end -}}
{{- $hosts := include "brolga.serviceHosts" (list $ $name) | splitList "," -}}
{{- if eq $component "schema-registry" -}}
{{- $hosts = include "brolga.serviceHosts" (list $ (include "brolga.fullname" $)) | splitList "," | concat $hosts -}}
{{- end -}}
{{- $_ = set $service "hosts" (concat $hosts $.Values.tls.extraHosts) -}}
{{- $generated := printf "%s-tls-%s" $name (print (join "," $service.hosts) ($.Values.tls.caSecret | default "") | sha256sum | trunc 8) -}}
{{- $_ = set $service "certificate" (coalesce $service.tlsSecret $.Values.tls.existingSecret $generated) -}}
{{- $_ = set $all $component $service -}}
{{- end -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* The users to create as JSON: those in the values, and those of the services. */}}
{{- define "brolga.users" -}}
{{- $users := .Values.users | default list -}}
{{- if .Values.auth.enabled -}}
{{- range include "brolga.services" . | fromJson }}{{ with .user }}{{ $users = append $users . }}{{ end }}{{ end -}}
{{- end -}}
{{- toJson $users -}}
{{- end -}}

{{/* The names of a Service, separated by commas. Takes (list $ name). */}}
{{- define "brolga.serviceHosts" -}}
{{- printf "%s,%[1]s.%s,%[1]s.%[2]s.svc,%[1]s.%[3]s" (last .) (first .).Release.Namespace (include "brolga.serviceDomain" (first .)) -}}
{{- end -}}

{{- define "brolga.registryURL" -}}
{{ ternary "https" "http" .Values.tls.enabled }}://{{ include "brolga.fullname" . }}.{{ include "brolga.serviceDomain" . }}:8081
{{- end -}}

{{/* The source of a volume with a service's password. Takes (list $ user). */}}
{{- define "brolga.passwordVolume" -}}
secret:
  secretName: {{ include "brolga.userSecret" . | quote }}
  items:
    - key: password
      path: {{ (last .).name }}-password
{{- end -}}
