{{/* The file for brolga apply. A section without entries is omitted. */}}
{{- define "brolga.resources" -}}
{{- $topics := list -}}
{{- range .Values.topics -}}
{{- $configs := dict -}}
{{- range $key, $value := .config }}{{ $_ := set $configs $key (include "brolga.configValue" $value) }}{{ end -}}
{{- $topics = append $topics (set (omit . "config") "configs" $configs) -}}
{{- end -}}
{{- $users := list -}}
{{- $acls := (.Values.provisioning).acls | default list -}}
{{- range $i, $user := (include "brolga.users" . | fromJsonArray) -}}
{{- $users = append $users (dict "name" $user.name "mechanisms" (list "SCRAM-SHA-512") "passwordFile" (printf "/etc/brolga/users/%d" $i)) -}}
{{- range $user.acls -}}
{{- $acl := ternary (omit . "name") . (eq .resource "cluster") -}}
{{- $acls = append $acls (set $acl "principal" (print "User:" $user.name)) -}}
{{- end -}}
{{- end -}}
{{- $file := dict -}}
{{- $sections := dict "topics" $topics "users" $users "acls" $acls "roles" (.Values.provisioning).roles "quotas" (.Values.provisioning).quotas -}}
{{- range $section, $entries := $sections }}{{ if $entries }}{{ $_ := set $file $section $entries }}{{ end }}{{ end -}}
{{- if $file }}{{ toYaml $file }}{{ end -}}
{{- end -}}

{{/* A regular expression for the users that the chart manages, which Strimzi's User Operator must not delete. */}}
{{- define "brolga.usersPattern" -}}
{{- $file := include "brolga.resources" . | fromYaml -}}
{{- $names := list "admin" -}}
{{- range $file.users }}{{ $names = append $names .name }}{{ end -}}
{{- range $file.quotas }}{{ with .user }}{{ $names = append $names (toString .) }}{{ end }}{{ end -}}
{{- range $file.acls }}{{ if hasPrefix "User:" (toString .principal) }}{{ $names = append $names (trimPrefix "User:" .principal) }}{{ end }}{{ end -}}
{{- range $i, $name := uniq $names }}{{ if $i }}|{{ end }}{{ regexQuoteMeta $name }}{{ end -}}
{{- end -}}

{{- define "brolga.provisionPod" -}}
{{ include "brolga.jobPod" . }}
      command: [brolga, kubernetes, provision]
      args:
        - --file=/etc/brolga/provision/resources.yaml
        - --bootstrap-server={{ include "brolga.internalBootstrap" . }}
        - --brokers={{ int .Values.replicas }}
        {{- range $i, $user := (include "brolga.users" . | fromJsonArray) }}
        {{- if has $user.name (list "brolga-console" "brolga-schema-registry" "brolga-table-writer") }}
        - --password-file={{ $user.name }}=/etc/brolga/users/{{ $i }}
        {{- end }}
        {{- end }}
        {{- if (.Values.provisioning).updateExisting }}
        - --update-existing
        {{- end }}
        {{- include "brolga.secretArgs" . | trim | nindent 8 }}
      volumeMounts:
        - name: provision
          mountPath: /etc/brolga/provision
          readOnly: true
        {{- if (include "brolga.users" . | fromJsonArray) }}
        - name: users
          mountPath: /etc/brolga/users
          readOnly: true
        {{- end }}
        {{- include "brolga.secretMounts" . | trim | nindent 8 }}
  volumes:
    - name: provision
      configMap:
        name: {{ include "brolga.fullname" . }}-provision
    {{- if (include "brolga.users" . | fromJsonArray) }}
    - name: users
      projected:
        sources:
          {{- range $i, $user := (include "brolga.users" . | fromJsonArray) }}
          - secret:
              name: {{ include "brolga.userSecret" (list $ $user) | quote }}
              items:
                - key: password
                  path: {{ $i | quote }}
          {{- end }}
    {{- end }}
    {{- include "brolga.secretVolumes" (dict "root" . "job" true "optional" false) | trim | nindent 4 }}
{{- end -}}

{{- if include "brolga.resources" . }}
{{- $name := include "brolga.fullname" . }}
{{- $resources := include "brolga.resources" . }}
{{- $pod := include "brolga.provisionPod" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-provision
  {{- include "brolga.metadata" . | nindent 2 }}
data:
  resources.yaml: |
    {{- $resources | nindent 4 }}
  users-pattern: {{ include "brolga.usersPattern" . | quote }}
{{- if not .Values.diagnosticMode }}
---
# A Job cannot be changed, so its name depends on its contents. It is not a hook, because a slow first start must not fail
# the installation.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-provision-{{ print $resources $pod | sha256sum | trunc 8 }}
  {{- include "brolga.metadata" . | nindent 2 }}
    app.kubernetes.io/component: provision
spec:
  backoffLimit: 3
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
