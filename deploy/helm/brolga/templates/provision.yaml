{{- define "brolga.resources" -}}
{{- $topics := list -}}
{{- range .Values.topics -}}
{{- $config := dict -}}
{{- range $key, $value := .config }}{{ $_ := set $config $key (include "brolga.configValue" $value) }}{{ end -}}
{{- $topics = append $topics (set (omit . "config") "config" $config) -}}
{{- end -}}
{{- $users := list -}}
{{- range $i, $user := (include "brolga.users" . | fromJsonArray) -}}
{{- $users = append $users (set (omit $user "existingSecret") "passwordFile" (printf "/etc/brolga/users/%d" $i)) -}}
{{- end -}}
{{- toPrettyJson (dict "topics" $topics "users" $users) -}}
{{- end -}}

{{- define "brolga.provisionPod" -}}
{{ include "brolga.jobPod" . }}
      command: [brolga, kubernetes, provision]
      args:
        - --file=/etc/brolga/provision/resources.json
        - --bootstrap-server={{ include "brolga.internalBootstrap" . }}
        - --brokers={{ int .Values.replicas }}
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

{{- if or .Values.topics (include "brolga.users" . | fromJsonArray) }}
{{- $name := include "brolga.fullname" . }}
{{- $resources := include "brolga.resources" . }}
{{- $pod := include "brolga.provisionPod" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-provision
  {{- include "brolga.metadata" . | nindent 2 }}
data:
  resources.json: |
    {{- $resources | nindent 4 }}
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
