{{- /*
Generated Secrets outlive the release, like the volumes, and an upgrade or a new installation reuses them. They are immutable
because helm template cannot look them up: applying its output again then fails instead of replacing the credentials.
*/ -}}
{{- define "brolga.generatedSecret" -}}
apiVersion: v1
kind: Secret
immutable: true
metadata:
  name: {{ last . }}
  {{- include "brolga.metadata" (first .) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
{{- end -}}

{{- $name := include "brolga.fullname" . -}}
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
{{ include "brolga.generatedSecret" (list . (printf "%s-ca" $name)) }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
---
# The certificate that clients trust, without the key.
apiVersion: v1
kind: ConfigMap
immutable: {{ empty .Values.tls.caSecret }}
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
{{ include "brolga.generatedSecret" (list $ .certificate) }}
type: kubernetes.io/tls
data:
  {{- toYaml $issued | nindent 2 }}
{{- end }}
{{- end }}

{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $secret := include "brolga.authSecret" . }}
{{- $new := dict "node-password" (randAlphaNum 32 | b64enc) "admin-password" (randAlphaNum 32 | b64enc) }}
---
{{ include "brolga.generatedSecret" (list . $secret) }}
data:
  {{- (lookup "v1" "Secret" .Release.Namespace $secret).data | default $new | toYaml | nindent 2 }}
{{- end }}

{{- range (include "brolga.users" . | fromJsonArray) }}
{{- if not .existingSecret }}
{{- $secret := include "brolga.userSecret" (list $ .) }}
{{- $new := dict "username" (b64enc .name) "password" (randAlphaNum 32 | b64enc) }}
---
{{ include "brolga.generatedSecret" (list $ $secret) }}
data:
  {{- (lookup "v1" "Secret" $.Release.Namespace $secret).data | default $new | toYaml | nindent 2 }}
{{- end }}
{{- end }}
