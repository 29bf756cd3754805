{{- range $component, $service := include "brolga.services" . | fromJson }}
{{- with $ }}
{{- $console := eq $component "console" }}
{{- $proxy := eq $component "http-proxy" }}
{{- $writer := eq $component "table-writer" }}
{{- $hasPassword := and .Values.auth.enabled (not $proxy) }}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "brolga.selector" .) $component }}
{{- $persistent := and $console .Values.persistence.enabled (dig "persistence" "enabled" true $service) }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}

{{- /* A service gets only the settings that apply to it, because the others may contain the nodes' secrets. */}}
{{- $keys := ternary "^console\\.|sub\\.claim\\.name$" "^offsets\\.topic\\.replication\\.factor$" $console }}
{{- $config := ternary (dict) (dict "offsets.topic.replication.factor" (min 3 .Values.replicas)) $console }}
{{- range $key, $value := .Values.config }}
{{- if regexMatch $keys $key }}{{ $_ := set $config $key $value }}{{ end }}
{{- end }}
{{- if or $proxy $writer }}{{ $config = dict }}{{ end }}
{{- $_ := get .Values.config "console.allowed.hosts" | include "brolga.configValue" | append $service.hosts | compact | set $config "console.allowed.hosts" }}
{{- if get .Values.config "audit.log.file" }}{{ $_ = set $config "audit.log.file" "/dev/stdout" }}{{ end }}
{{- $env := list }}
{{- range .Values.extraEnv }}
{{- if and $console (regexMatch "^KAFKA_(CONSOLE|CLUSTERS)_|^SERVER_SERVLET_CONTEXT_PATH$|SUB_CLAIM_NAME$" .name) }}{{ $env = append $env . }}{{ end }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $service.name }}
  {{- include "brolga.metadata" . | nindent 2 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  replicas: {{ int $service.replicas }}
  {{- if $console }}
  # Only one process may use the volume.
  strategy:
    type: Recreate
  {{- end }}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $selector | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $service.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # The nodes' service account is not used, because it may have access to the object store.
      automountServiceAccountToken: false
      {{- with $service.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      {{- include "brolga.podSpec" . | nindent 6 }}
      {{- include "brolga.placement" .Values | trim | nindent 6 }}
      affinity:
        {{- with .Values.affinity.nodeAffinity }}
        nodeAffinity:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- $selector | nindent 20 }}
      containers:
        - name: brolga
          {{- include "brolga.image" . | nindent 10 }}
          command: [brolga, kubernetes, {{ $component }}]
          args:
            - --bootstrap-server={{ include "brolga.internalBootstrap" . | replace ":9091" ":9092" }}
            {{- if .Values.tls.enabled }}
            - --tls-dir=/etc/brolga/tls
            {{- end }}
            {{- if $hasPassword }}
            - --auth-dir=/etc/brolga/auth
            {{- else if .Values.auth.enabled }}
            - --login
            {{- end }}
            {{- if $writer }}
            - --override=topics={{ join "," $service.topics }}
            {{- with $service.sharedSubjects }}
            - {{ printf "--override=tables.shared.subjects=%s" (join "," .) | quote }}
            {{- end }}
            {{- end }}
            {{- /* The writer's password must not be sent to another registry. */}}
            {{- if and (or $console $proxy (and $writer (not (hasKey $service.config "schema.registry.url")))) .Values.schemaRegistry.enabled }}
            - --schema-registry={{ include "brolga.registryURL" . }}
            {{- end }}
            {{- range $key, $value := $service.config }}
            - {{ printf "--override=%s=%s" $key (include "brolga.configValue" $value) | quote }}
            {{- end }}
          env:
            {{- include "brolga.variables" $config | trim | nindent 12 }}
            {{- if and $console .Values.console.webhookSecret }}
            {{- include "brolga.webhookEnv" . | nindent 12 }}
            {{- end }}
            {{- with concat $env ($service.extraEnv | default list) }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $service.storageSecret }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          ports:
            - {name: {{ $service.portName }}, containerPort: {{ int $service.port }}}
            - {name: metrics, containerPort: 9404}
          readinessProbe:
            {{- if $writer }}
            httpGet: {path: /healthz, port: metrics, scheme: HTTP}
            {{- else }}
            httpGet: {path: /readyz, port: {{ $service.portName }}, scheme: {{ $scheme }}}
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          livenessProbe:
            {{- if $writer }}
            httpGet: {path: /healthz, port: metrics, scheme: HTTP}
            {{- else }}
            httpGet: {path: /healthz, port: {{ $service.portName }}, scheme: {{ $scheme }}}
            {{- end }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          resources:
            {{- toYaml $service.resources | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: run
              mountPath: /run/brolga
            {{- if $console }}
            - name: data
              mountPath: /var/lib/brolga-console
            {{- end }}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/brolga/tls, readOnly: true}
            {{- end }}
            {{- if $hasPassword }}
            - {name: auth, mountPath: /etc/brolga/auth, readOnly: true}
            {{- end }}
            {{- with $service.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: run
          emptyDir:
            medium: Memory
        {{- if $persistent }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ $service.name }}
        {{- else if $console }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ $service.certificate | quote }}
        {{- end }}
        {{- if $hasPassword }}
        - name: auth
          {{- include "brolga.passwordVolume" (list . $service.user) | nindent 10 }}
        {{- end }}
        {{- with $service.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- if $persistent }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $service.name }}
  {{- include "brolga.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /* A claim's class cannot change. It keeps the requested one, because a rollback could not remove a default that was filled in. */}}
    {{- $existing := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $service.name }}
    {{- $class := ternary .Values.persistence.storageClass (dig "spec" "storageClassName" "" $existing) (empty $existing) }}
    {{- $class = dig "metadata" "annotations" "brolga.io/storage-class" $class $existing }}
    {{- $class = dig "persistence" "storageClass" "" $service | default $class }}
    brolga.io/storage-class: {{ $class | quote }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $class }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ dig "persistence" "size" "1Gi" $service | quote }}
{{- end }}
{{- if and .Values.podDisruptionBudget.enabled (gt (int $service.replicas) 1) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $service.name }}
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
