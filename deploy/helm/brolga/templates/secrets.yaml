{{- /*
Generated credentials outlive the release, like the volumes, and an upgrade or a new installation reuses them. helm template
cannot look them up, so its output is immutable: applying it again then fails instead of replacing the credentials. Online,
the objects that applications mount are mutable, because a kubelet never rereads an immutable object that is in use, even after
it has been replaced. Kubernetes does not allow an immutable object to become mutable.
*/ -}}
{{- define "brolga.secret" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  {{- include "brolga.metadata" .root | nindent 2 }}
  annotations: {{ ternary "{helm.sh/resource-policy: keep}" "{}" .keep }}
immutable: {{ .immutable }}
{{- end -}}

{{- $name := include "brolga.fullname" . -}}
{{- /* Online, even an empty list has a kind. Helm can list Secrets, because it stores its releases in them. */ -}}
{{- $offline := empty (lookup "v1" "Secret" .Release.Namespace "") -}}
{{- /* For brolga.checkSecrets: a key of each Secret with credentials, and its value if a rollback could overwrite it. */ -}}
{{- $used := dict -}}
{{- if and .Values.tls.enabled .Values.tls.existingSecret }}
{{- $_ := set $used .Values.tls.existingSecret (dict "key" "tls.crt") }}
{{- end }}
{{- if .Values.auth.enabled }}
{{- $_ := set $used (include "brolga.authSecret" .) (dict "key" "admin-password") }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "brolga.caSecret" .)).data }}
{{- if .Values.tls.caSecret }}
{{- if not $data }}{{ fail (printf "tls.caSecret: the Secret %s was not found; with helm template, use tls.existingSecret" .Values.tls.caSecret) }}{{ end }}
{{- else }}
{{- if not $data }}
{{- $ca := genCA (printf "%s CA" $name) 3650 }}
{{- $data = dict "tls.crt" (b64enc $ca.Cert) "tls.key" (b64enc $ca.Key) }}
{{- end }}
---
{{ include "brolga.secret" (dict "root" . "name" (printf "%s-ca" $name) "keep" true "immutable" true) }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- $_ := set $used (include "brolga.caSecret" .) (dict "key" "tls.crt" "value" (get $data "tls.crt")) }}
---
# The certificate that clients trust, without the key.
apiVersion: v1
kind: ConfigMap
immutable: {{ or (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-ca" $name)).immutable $offline }}
metadata:
  name: {{ $name }}-ca
  {{- include "brolga.metadata" . | nindent 2 }}
data:
  ca.crt: {{ get $data "tls.crt" | b64dec | quote }}

{{- /* The services get a certificate instead of the authority's key. The name of its Secret depends on the hosts and the authority. */}}
{{- range $service := include "brolga.services" . | fromJson }}
{{- $issued := (lookup "v1" "Secret" $.Release.Namespace .certificate).data | default dict }}
{{- if not $issued }}
{{- $addresses := list "127.0.0.1" "::1" }}
{{- $names := list "localhost" }}
{{- range .hosts }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
{{- $new := buildCustomCert (get $data "tls.crt") (get $data "tls.key") | genSignedCert .name $addresses $names 3650 }}
{{- $issued = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) "ca.crt" (get $data "tls.crt") }}
{{- else if ne (get $issued "ca.crt") (get $data "tls.crt") }}
{{- fail (printf "the certificate authority has changed: also delete the Secret %s" .certificate) }}
{{- end }}
---
{{ include "brolga.secret" (dict "root" $ "name" .certificate "keep" false "immutable" true) }}
type: kubernetes.io/tls
data:
  {{- toYaml $issued | nindent 2 }}
{{- end }}
{{- end }}

{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $secret := include "brolga.authSecret" . }}
{{- $new := dict "node-password" (randAlphaNum 32 | b64enc) "admin-password" (randAlphaNum 32 | b64enc) }}
---
{{ include "brolga.secret" (dict "root" . "name" $secret "keep" true "immutable" true) }}
data:
  {{- (lookup "v1" "Secret" .Release.Namespace $secret).data | default $new | toYaml | nindent 2 }}
{{- end }}

{{- range (include "brolga.users" . | fromJsonArray) }}
{{- if not .existingSecret }}
{{- $secret := include "brolga.userSecret" (list $ .) }}
{{- $installed := lookup "v1" "Secret" $.Release.Namespace $secret }}
{{- $new := dict "username" (b64enc .name) "password" (randAlphaNum 32 | b64enc) }}
{{- $data := $installed.data | default $new }}
{{- $_ := set $used $secret (dict "key" "password" "value" $data.password) }}
---
{{ include "brolga.secret" (dict "root" $ "name" $secret "keep" true "immutable" (or $installed.immutable $offline)) }}
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}

{{- if and $used (not $offline) }}
---
{{ include "brolga.checkSecrets" (dict "root" . "secrets" $used) }}
{{- end }}
