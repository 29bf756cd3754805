{{/*
The KAFKA_ variables of a node. Takes (dict "root" $ "broker" bool). They do not depend on replicas beyond 3, so scaling
restarts no pod. `brolga kubernetes run` adds the settings that differ between pods.
*/}}
{{- define "brolga.configEnv" -}}
{{- $values := .root.Values -}}
{{- $scheme := ternary "https" "http" $values.tls.enabled -}}
{{- $replicas := min 3 $values.replicas -}}
{{- $minISR := ternary 2 1 (eq $replicas 3) -}}
{{- $config := dict
  "default.replication.factor" $replicas
  "offsets.topic.replication.factor" $replicas
  "transaction.state.log.replication.factor" $replicas
  "share.coordinator.state.topic.replication.factor" $replicas
  "min.insync.replicas" $minISR
  "transaction.state.log.min.isr" $minISR
  "share.coordinator.state.topic.min.isr" $minISR
  "initial.broker.registration.timeout.ms" 600000
  "console.listener" "none"
-}}
{{- $builtIn := and .broker (not (include "brolga.standalone" .root)) -}}
{{- if and $builtIn $values.console.enabled -}}
{{- $_ := set $config "console.listener" (printf "%s://0.0.0.0:8080" $scheme) -}}
{{- end -}}
{{- if and $builtIn $values.schemaRegistry.enabled -}}
{{- $_ := set $config "schema.registry.listener" (printf "%s://0.0.0.0:8081" $scheme) -}}
{{- end -}}
{{- if and .broker ($values.tables).url -}}
{{- $_ := set $config "tables.url" $values.tables.url -}}
{{- $_ = set $config "tables.listener" (printf "%s://0.0.0.0:8181" $scheme) -}}
{{- with $values.tables.allowedTopics }}{{ $_ = set $config "tables.allowed.topics" . }}{{ end -}}
{{- with $values.tables.sharedSubjects }}{{ $_ = set $config "tables.shared.subjects" . }}{{ end -}}
{{- end -}}
{{- /* Controllers use the store only to prepare a restore. */ -}}
{{- if and (or .broker $values.diagnosticMode) (or $values.storage.url ($values.tables).url) -}}
{{- $endpoint := print (include "brolga.storeKind" .root) ".endpoint" -}}
{{- range $name, $key := dict "url" "url" "endpoint" $endpoint "region" "s3.region" "kmsKey" "s3.kms.key" -}}
{{- with get $values.storage $name }}{{ $_ := set $config (print "storage." $key) . }}{{ end -}}
{{- end -}}
{{- range $name, $key := dict "intervalMs" "interval.ms" "retentionMs" "retention.ms" "excludeTopics" "exclude.topics" -}}
{{- with get ($values.backup | default dict) $name }}{{ $_ := set $config (print "backup." $key) . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and .broker ($values.mirroring).existingSecret -}}
{{- $_ := set $config "mirror.config.dir" "/etc/brolga/mirrors" -}}
{{- end -}}
{{- if and .broker $values.rack.enabled -}}
{{- $_ := set $config "replica.selector.class" "org.apache.kafka.common.replica.RackAwareReplicaSelector" -}}
{{- end -}}
{{- if $values.auth.enabled -}}
{{- $_ := set $config "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" -}}
{{- $_ = set $config "super.users" (printf "User:%s" (concat (include "brolga.nodeUsers" .root | splitList ",") (list "admin") $values.auth.superUsers | join ";User:")) -}}
{{- $reserved := "brolga-console,brolga-schema-registry" -}}
{{- if ($values.tableWriter).enabled }}{{ $reserved = print $reserved ",brolga-table-writer" }}{{ end -}}
{{- if .broker }}{{ $_ = set $config "sasl.oauthbearer.reserved.subjects" $reserved }}{{ end -}}
{{- end -}}
{{- range $key, $value := $values.config -}}
{{- $_ := set $config $key $value -}}
{{- end -}}
{{- /* The schema registry checks the Host header against this list too. */ -}}
{{- if .broker -}}
{{- $own := get $values.config "console.allowed.hosts" | include "brolga.configValue" -}}
{{- $_ := set $config "console.allowed.hosts" (list (include "brolga.hosts" .root) $own | compact) -}}
{{- end -}}
{{- include "brolga.variables" $config -}}
{{- end -}}

{{/* The variable with the URL of the console's webhook, for the container that runs the console. */}}
{{- define "brolga.webhookEnv" -}}
{{- with .Values.console.webhookSecret -}}
- name: KAFKA_CONSOLE_WEBHOOK_URL
  valueFrom:
    secretKeyRef: {name: {{ . | quote }}, key: url}
{{- end -}}
{{- end -}}

{{/* The KAFKA_ variables for a dictionary of server properties. */}}
{{- define "brolga.variables" -}}
{{- range $key, $value := . }}
- name: KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
  {{- /* Kubernetes expands $(NAME) and reduces $$ to $. */}}
  value: {{ include "brolga.configValue" $value | replace "$$" "$$$$" | replace "$(" "$$(" | quote }}
{{- end -}}
{{- end -}}

{{/* The names by which clients reach the Services that select all brokers, separated by commas. */}}
{{- define "brolga.hosts" -}}
{{- $hosts := list -}}
{{- range list (include "brolga.fullname" .) (printf "%s-console" (include "brolga.fullname" .)) -}}
{{- $hosts = append $hosts (include "brolga.serviceHosts" (list $ .)) -}}
{{- end -}}
{{- concat $hosts .Values.tls.extraHosts | join "," -}}
{{- end -}}
