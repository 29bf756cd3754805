{{- $name := include "brolga.fullname" . -}}
{{- $sets := list (dict "component" "broker" "name" $name "replicas" .Values.replicas "firstID" .Values.firstNodeId "values" .Values) -}}
{{- if .Values.controllers.dedicated -}}
{{- $sets = append $sets (dict "component" "controller" "name" (printf "%s-controller" $name) "replicas" (include "brolga.voterCount" .) "firstID" 3000 "values" .Values.controllers) -}}
{{- end -}}
{{- range $set := $sets }}
{{- $broker := eq .component "broker" }}
{{- $builtIn := not (include "brolga.standalone" $) }}
{{- $registry := and $broker (get (include "brolga.services" $ | fromJson) "schema-registry") }}
{{- $mirrors := and $broker ($.Values.mirroring).existingSecret }}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "brolga.selector" $) .component }}
{{- $volume := printf "size=%s, storageClass=%s" .values.persistence.size .values.persistence.storageClass }}
{{- $installed := dig "metadata" "annotations" "brolga.io/volume" $volume (lookup "apps/v1" "StatefulSet" $.Release.Namespace .name) }}
{{- if and $.Values.persistence.enabled (ne $installed $volume) }}
{{- fail (printf "Kubernetes cannot change the volumes of the StatefulSet %s (%s): resize its PersistentVolumeClaims, run kubectl delete statefulset %[1]s --cascade=orphan, and upgrade again" .name $installed) }}
{{- end }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name }}
  {{- include "brolga.metadata" . | nindent 2 }}
    app.kubernetes.io/component: {{ $set.component }}
  annotations:
    # The next upgrade compares its values with these.
    brolga.io/auth-secret: {{ .Values.auth.existingSecret | quote }}
    brolga.io/ca-secret: {{ .Values.tls.caSecret | default "" | quote }}
    brolga.io/layout: {{ include "brolga.layout" . | quote }}
    brolga.io/node-users: {{ include "brolga.nodeUsers" . | quote }}
    brolga.io/security: {{ include "brolga.security" . | quote }}
    brolga.io/voters: {{ include "brolga.voterCount" . | quote }}
    brolga.io/volume: {{ $volume | quote }}
spec:
  replicas: {{ int $set.replicas }}
  serviceName: {{ $name }}-headless
  # No pod becomes ready before a majority of the controllers is running. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $selector | nindent 8 }}
        brolga.io/node: "true"
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "brolga.serviceAccount" . | quote }}
      automountServiceAccountToken: {{ and $broker (or .Values.rack.enabled (not (empty (include "brolga.readsServices" .)))) }}
      terminationGracePeriodSeconds: 300
      {{- include "brolga.podSpec" . | nindent 6 }}
      {{- include "brolga.placement" $set.values | trim | nindent 6 }}
      {{- $peers := dict "matchLabels" (fromYaml $selector) }}
      {{- $affinity := deepCopy .Values.affinity }}
      {{- if not $affinity.podAntiAffinity }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $peers }}
      {{- $rule := ternary $term (dict "weight" 100 "podAffinityTerm" $term) (eq .Values.podAntiAffinity "required") }}
      {{- $_ := set $affinity "podAntiAffinity" (dict (printf "%sDuringSchedulingIgnoredDuringExecution" .Values.podAntiAffinity) (list $rule)) }}
      {{- end }}
      affinity:
        {{- toYaml $affinity | nindent 8 }}
      {{- $spread := list }}
      {{- range .Values.topologySpreadConstraints }}
      {{- $spread = append $spread (merge (deepCopy .) (ternary (dict) (dict "labelSelector" $peers) (hasKey . "labelSelector"))) }}
      {{- end }}
      {{- if and .Values.rack.enabled (not $spread) }}
      {{- $spread = list (dict "maxSkew" 1 "topologyKey" .Values.rack.topologyKey "whenUnsatisfiable" "DoNotSchedule" "labelSelector" $peers) }}
      {{- end }}
      {{- with $spread }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: brolga
          {{- include "brolga.image" . | nindent 10 }}
          command: [brolga, kubernetes, run]
          args:
            - --domain={{ include "brolga.podDomain" . }}
            - --first-node-id={{ int $set.firstID }}
            - --controllers={{ include "brolga.voters" . }}
            {{- include "brolga.secretArgs" . | trim | nindent 12 }}
            {{- if .Values.diagnosticMode }}
            - --diagnostic
            {{- end }}
            {{- if $broker }}
            - --broker
            {{- if $registry }}
            - --schema-registry={{ include "brolga.registryURL" . }}
            {{- if .Values.auth.enabled }}
            - --schema-registry-auth-dir=/etc/brolga/schema-registry
            {{- end }}
            {{- end }}
            {{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
            - {{ printf "--tls-hosts=%s" (include "brolga.hosts" .) | quote }}
            {{- end }}
            {{- if .Values.rack.enabled }}
            - --rack-label={{ .Values.rack.topologyKey }}
            {{- end }}
            {{- with .Values.external }}
            {{- if and .enabled (eq .type "NodePort") }}
            - {{ printf "--external-host=%s" (.host | default "$(HOST_IP)") | quote }}
            - --external-first-port={{ int .firstNodePort }}
            {{- else if .enabled }}
            - {{ printf "--external-host=%s" .host | quote }}
            - --external-port={{ int .port }}
            {{- end }}
            {{- end }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if and $broker .Values.external.enabled (eq .Values.external.type "NodePort") }}
            - name: HOST_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            {{- end }}
            {{- if and $broker .Values.rack.enabled }}
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_RACK
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['{{ .Values.rack.topologyKey }}']
            {{- end }}
            {{- include "brolga.configEnv" (dict "root" . "broker" $broker) | trim | nindent 12 }}
            {{- if and $broker $builtIn .Values.console.webhookSecret }}
            {{- include "brolga.webhookEnv" . | nindent 12 }}
            {{- end }}
            {{- if and (or $broker .Values.diagnosticMode) .Values.storage.existingSecret }}
            {{- $secret := .Values.storage.existingSecret }}
            {{- $azure := eq (include "brolga.storeKind" .) "azure" }}
            {{- range ternary (list "AZURE_STORAGE_CONNECTION_STRING") (list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY") $azure }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef:
                  name: {{ $secret }}
                  key: {{ . }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- if $broker }}
            - {name: internal, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
            {{- if and $builtIn .Values.console.enabled }}
            - {name: console, containerPort: 8080}
            {{- end }}
            {{- if and $builtIn .Values.schemaRegistry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if (.Values.tables).url }}
            - {name: catalog, containerPort: 8181}
            {{- end }}
            {{- end }}
            {{- if not (and $broker .Values.controllers.dedicated) }}
            - {name: controller, containerPort: 9093}
            {{- end }}
            - {name: metrics, containerPort: 9404}
            - {name: probes, containerPort: 9405}
          # Succeeds once the node's replicas and vote have caught up, and then for as long as it can serve clients.
          readinessProbe:
            httpGet:
              path: /readyz
              port: probes
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 5
          # Succeeds during startup as well, however long it takes.
          livenessProbe:
            httpGet:
              path: /healthz
              port: probes
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          resources:
            {{- toYaml $set.values.resources | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
            - name: run
              mountPath: /run/brolga
            - name: tmp
              mountPath: /tmp
            {{- include "brolga.secretMounts" . | trim | nindent 12 }}
            {{- if and $registry .Values.auth.enabled }}
            - name: schema-registry
              mountPath: /etc/brolga/schema-registry
              readOnly: true
            {{- end }}
            {{- if $mirrors }}
            - name: mirrors
              mountPath: /etc/brolga/mirrors
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: run
          emptyDir:
            medium: Memory
        - name: tmp
          emptyDir: {}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- include "brolga.secretVolumes" (dict "root" . "job" false "optional" false) | trim | nindent 8 }}
        {{- if and $registry .Values.auth.enabled }}
        - name: schema-registry
          {{- include "brolga.passwordVolume" (list . $registry.user) | nindent 10 }}
        {{- end }}
        {{- if $mirrors }}
        - name: mirrors
          secret:
            secretName: {{ $mirrors | quote }}
            # Brokers must still start after the Secret of a finished migration has been deleted.
            optional: true
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  # Kubernetes keeps the claims when a pod is removed or the release is uninstalled.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $set.values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $set.values.persistence.size | quote }}
  {{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $set.name }}
  {{- include "brolga.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
