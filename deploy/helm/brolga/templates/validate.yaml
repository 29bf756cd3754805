{{- /* Rejects combinations of values that values.schema.json cannot describe, and changes that would break a running cluster. */ -}}
{{- $name := include "brolga.fullname" . -}}
{{- $replicas := int .Values.replicas -}}
{{- $voters := include "brolga.voterCount" . | int -}}
{{- $dedicated := .Values.controllers.dedicated -}}

{{- if and (not $dedicated) (gt $voters $replicas) -}}
{{- fail (printf "controllers.replicas (%d) exceeds replicas (%d): add brokers, or set controllers.dedicated" $voters $replicas) -}}
{{- end -}}
{{- if and (not .Values.persistence.enabled) (or $dedicated (gt $replicas 1)) -}}
{{- fail "persistence.enabled=false requires a single node (replicas=1), because a cluster cannot survive the loss of most of its disks" -}}
{{- end -}}

{{- range list "name" "instance" "component" -}}
{{- if hasKey $.Values.podLabels (print "app.kubernetes.io/" .) -}}
{{- fail (printf "podLabels must not set app.kubernetes.io/%s, which the chart's selectors use" .) -}}
{{- end -}}
{{- end -}}

{{- if and .Values.serviceMonitor.enabled .Values.networkPolicy.enabled (not .Values.networkPolicy.monitoring) -}}
{{- fail "serviceMonitor.enabled requires networkPolicy.monitoring, or Prometheus could not reach the metrics: name its pods there, for example [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]" -}}
{{- end -}}

{{- with .Values.storage -}}
{{- if and (or .region .kmsKey) (eq (include "brolga.storeKind" $) "azure") -}}
{{- fail "storage.region and storage.kmsKey apply only to S3" -}}
{{- end -}}
{{- if and .url ($.Values.tables).url (ne (hasPrefix "s3:" .url) (hasPrefix "s3:" $.Values.tables.url)) -}}
{{- fail "storage.url and tables.url share their settings, so both must be on S3 or both on Azure" -}}
{{- end -}}
{{- if and (not .url) (not ($.Values.tables).url) (or .endpoint .region .kmsKey .existingSecret) }}{{ fail "the storage settings require storage.url or tables.url" }}{{ end -}}
{{- end -}}
{{- if and (.Values.tables).allowedTopics (not .Values.tables.url) }}{{ fail "tables.allowedTopics requires tables.url" }}{{ end -}}
{{- if and (.Values.tables).sharedSubjects (not .Values.tables.url) }}{{ fail "tables.sharedSubjects requires tables.url" }}{{ end -}}
{{- with .Values.tableWriter -}}
{{- if and .enabled (not (and .topics (get (.config | default dict) "tables.url"))) -}}
{{- fail "tableWriter requires topics, and tables.url in its config" -}}
{{- end -}}
{{- if hasKey (.config | default dict) "tables.listener" }}{{ fail "tableWriter.config: tables.listener is determined by the chart" }}{{ end -}}
{{- end -}}
{{- with .Values.backup -}}
{{- if and (not $.Values.storage.url) (or .intervalMs .excludeTopics) }}{{ fail "the backup settings require storage.url" }}{{ end -}}
{{- end -}}

{{- if not .Values.tls.enabled -}}
{{- if .Values.tls.existingSecret }}{{ fail "tls.existingSecret requires tls.enabled" }}{{ end -}}
{{- end -}}
{{- if and .Values.tls.extraHosts (or .Values.tls.existingSecret (not .Values.tls.enabled)) -}}
{{- fail "tls.extraHosts applies only to generated certificates: it requires tls.enabled and no tls.existingSecret" -}}
{{- end -}}
{{- if and .Values.tls.caSecret (or .Values.tls.existingSecret (not .Values.tls.enabled)) -}}
{{- fail "tls.caSecret requires tls.enabled and no tls.existingSecret" -}}
{{- end -}}
{{- $nodeUsers := include "brolga.nodeUsers" . | splitList "," -}}
{{- if and (ne (include "brolga.nodeUsers" .) "node") (not .Values.auth.existingSecret) -}}
{{- fail "auth.nodeUsers requires auth.existingSecret, with the key NAME-password for each user" -}}
{{- end -}}
{{- if and (not .Values.auth.enabled) (or .Values.users .Values.auth.existingSecret .Values.auth.superUsers) -}}
{{- fail "users, auth.existingSecret and auth.superUsers require auth.enabled" -}}
{{- end -}}

{{- with .Values.external }}{{ if .enabled -}}
{{- if not (or $.Values.auth.enabled .allowUnauthenticated) -}}
{{- fail "external.enabled without auth.enabled gives everyone on the network full access: set external.allowUnauthenticated if that is intended" -}}
{{- end -}}
{{- if and (not .host) (or $.Values.tls.existingSecret (eq .type "ClusterIP")) -}}
{{- fail "external.host is required with tls.existingSecret, whose certificate must include it, and with external.type=ClusterIP" -}}
{{- end -}}
{{- if and .host (ne .type "NodePort") (gt $replicas 1) (not (contains "{ordinal}" .host)) -}}
{{- fail "external.host must contain {ordinal}, because each broker needs its own address" -}}
{{- end -}}
{{- if and .sourceRanges (ne .type "LoadBalancer") -}}
{{- fail "external.sourceRanges requires external.type=LoadBalancer" -}}
{{- end -}}
{{- end }}{{ end -}}

{{- $managed := dict
  "node.id" "firstNodeId" "broker.id" "firstNodeId" "process.roles" "controllers"
  "controller.quorum.voters" "controllers" "controller.quorum.bootstrap.servers" "controllers"
  "controller.quorum.auto.join.enable" "controllers" "controller.listener.names" "controllers"
  "listeners" "external" "advertised.listeners" "external"
  "inter.broker.listener.name" "tls and auth" "security.inter.broker.protocol" "tls and auth" "listener.security.protocol.map" "tls and auth"
  "log.dir" "persistence" "log.dirs" "persistence" "metadata.log.dir" "persistence" "broker.rack" "rack"
  "ssl.keystore.type" "tls" "ssl.keystore.location" "tls" "ssl.truststore.type" "tls" "ssl.truststore.location" "tls"
  "sasl.enabled.mechanisms" "auth" "sasl.mechanism.inter.broker.protocol" "auth" "sasl.mechanism.controller.protocol" "auth"
  "authorizer.class.name" "auth" "super.users" "auth.superUsers"
  "console.listener" "console" "metrics.listener" "networkPolicy.monitoring" "schema.registry.listener" "schemaRegistry"
  "console.webhook.url" "console.webhookSecret"
  "http.proxy.listener" "httpProxy" "http.proxy.allowed.origins" "httpProxy.config" "tables.url" "tables" "tables.listener" "tables"
-}}
{{- if and .Values.console.webhookSecret (not .Values.console.enabled) }}{{ fail "console.webhookSecret requires console.enabled" }}{{ end -}}
{{- range .Values.extraEnv -}}
{{- /* A broker without a console would refuse to start. */ -}}
{{- if eq .name "KAFKA_CONSOLE_WEBHOOK_URL" }}{{ fail "extraEnv: set console.webhookSecret instead of KAFKA_CONSOLE_WEBHOOK_URL" }}{{ end -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
{{- with get $managed $key }}{{ fail (printf "config: %s is determined by the chart; see the values under %s" $key .) }}{{ end -}}
{{- if and (or (hasSuffix "replication.factor" $key) (hasSuffix "min.isr" $key) (eq $key "min.insync.replicas")) (gt (int $value) $replicas) -}}
{{- fail (printf "config: %s (%d) exceeds replicas (%d)" $key (int $value) $replicas) -}}
{{- end -}}
{{- end -}}

{{- $seen := dict -}}
{{- range .Values.topics -}}
{{- if hasKey $seen .name }}{{ fail (printf "topics: %s is listed twice" .name) }}{{ end -}}
{{- $_ := set $seen .name true -}}
{{- if gt (int .replicationFactor) $replicas -}}
{{- fail (printf "topics: the replicationFactor of %s (%d) exceeds replicas (%d)" .name (int .replicationFactor) $replicas) -}}
{{- end -}}
{{- end -}}

{{- range .Values.users -}}
{{- if has .name (list "brolga-console" "brolga-schema-registry" "brolga-table-writer") }}{{ fail (printf "users: %s is a built-in user" .name) }}{{ end -}}
{{- end -}}
{{- range $key, $service := pick .Values "console" "schemaRegistry" "httpProxy" "tableWriter" -}}
{{- if and .tlsSecret (not $.Values.tls.existingSecret) }}{{ fail (printf "%s.tlsSecret requires tls.existingSecret" $key) }}{{ end -}}
{{- if and .existingSecret (not $.Values.auth.enabled) }}{{ fail (printf "%s.existingSecret requires auth.enabled" $key) }}{{ end -}}
{{- end -}}
{{- if include "brolga.standalone" . -}}
{{- $settings := keys .Values.config -}}
{{- range .Values.extraEnv }}{{ $settings = trimPrefix "KAFKA_" .name | lower | replace "_" "." | append $settings }}{{ end -}}
{{- range $settings -}}
{{- if regexMatch "^listener\\.name\\.(console|schemaregistry)\\." . -}}
{{- fail (printf "config: %s applies only to a service in the brokers: remove it, or set standaloneServices=false" .) -}}
{{- end -}}
{{- end -}}
{{- if and (has "console.users.file" $settings) .Values.schemaRegistry.enabled (not .Values.auth.enabled) -}}
{{- fail "with console.users.file, the console and the brokers could not log in to a standalone schema registry: set auth.enabled, or standaloneServices=false" -}}
{{- end -}}
{{- end -}}

{{- $seen = dict -}}
{{- $secrets := dict -}}
{{- range $user := (include "brolga.users" . | fromJsonArray) -}}
{{- if has .name (append $nodeUsers "admin") }}{{ fail (printf "users: %s is a built-in user; see auth.existingSecret" .name) }}{{ end -}}
{{- if hasKey $seen .name }}{{ fail (printf "users: %s is listed twice" .name) }}{{ end -}}
{{- $secret := include "brolga.userSecret" (list $ .) -}}
{{- with get $secrets $secret }}{{ fail (printf "users: %s and %s would share the Secret %s; set existingSecret" . $user.name $secret) }}{{ end -}}
{{- $_ := set $seen .name true }}{{ $_ = set $secrets $secret .name -}}
{{- range .acls -}}
{{- if eq (eq .resource "cluster") (hasKey . "name") -}}
{{- fail (printf "users: an ACL of %s needs a name unless its resource is cluster, which has none" $user.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* lookup finds nothing without a connection to the cluster, as in helm template. */ -}}
{{- with dig "metadata" "annotations" dict (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) -}}
{{- $layout := get . "brolga.io/layout" -}}
{{- if and $layout (ne $layout (include "brolga.layout" $)) -}}
{{- fail (printf "these values cannot be changed after the installation: %s" $layout) -}}
{{- end -}}
{{- /* A values file from before a rotation would bring back the old credentials, or generate others that the nodes reject. */ -}}
{{- $forgotten := list -}}
{{- if and $.Values.auth.enabled (not $.Values.auth.existingSecret) -}}
{{- with get . "brolga.io/auth-secret" }}{{ $forgotten = append $forgotten (print "auth.existingSecret=" .) }}{{ end -}}
{{- end -}}
{{- if and $.Values.tls.enabled (not $.Values.tls.caSecret) (not $.Values.tls.existingSecret) -}}
{{- with get . "brolga.io/ca-secret" }}{{ $forgotten = append $forgotten (print "tls.caSecret=" .) }}{{ end -}}
{{- end -}}
{{- with $forgotten -}}
{{- fail (printf "this upgrade would replace the release's credentials with generated ones: add %s to your values, or use helm rollback to undo a failed upgrade" (join " and " .)) -}}
{{- end -}}
{{- $before := get . "brolga.io/node-users" | default "node" | splitList "," -}}
{{- if and (not (and (has (first $before) $nodeUsers) (has (first $nodeUsers) $before))) (or $dedicated (gt $replicas 1)) -}}
{{- fail (printf "a rolling update cannot change auth.nodeUsers from %v to %v, because the nodes would reject each other: add the new user, then put it first, and then remove the old one" $before $nodeUsers) -}}
{{- end -}}
{{- $security := get . "brolga.io/security" -}}
{{- if and $security (ne $security (include "brolga.security" $)) (or $dedicated (gt $replicas 1)) -}}
{{- fail (printf "a rolling update cannot change %s to %s, because the nodes could not connect to each other: run helm uninstall, which keeps the volumes and Secrets, and install again" $security (include "brolga.security" $)) -}}
{{- end -}}
{{- end -}}
