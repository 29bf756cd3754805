{{- /*
Helm runs this Job before an upgrade that removes pods or voters. If the running release is unknown, as in helm template,
any upgrade may do so. A rollback uses the hooks of its target revision, which cannot know what it will replace.
*/ -}}
{{- $name := include "brolga.fullname" . -}}
{{- $voters := include "brolga.voterCount" . | int -}}
{{- $mayShrink := true -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $mayShrink = or (gt (int .spec.replicas) (int $.Values.replicas)) (gt (dig "metadata" "annotations" "brolga.io/voters" 0 . | int) $voters) -}}
{{- end -}}
{{- $domain := include "brolga.podDomain" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check-scale
  {{- include "brolga.metadata" . | nindent 2 }}
    app.kubernetes.io/component: check-scale
  annotations:
    helm.sh/hook: {{ ternary "pre-upgrade,pre-rollback" "pre-rollback" $mayShrink }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "brolga.jobPod" . | nindent 4 }}
          command: [brolga, kubernetes, check-scale]
          args:
            - --bootstrap-server={{ include "brolga.internalBootstrap" . }}
            - --domain={{ $domain }}
            - --removed-hosts={{ $name }}-{{ int .Values.replicas }}.{{ $domain }},{{ $name }}-controller-{{ $voters }}.{{ $domain }}
            - --first-node-id={{ int .Values.firstNodeId }}
            - --brokers={{ int .Values.replicas }}
            - --controllers={{ include "brolga.voters" . }}
            {{- include "brolga.secretArgs" . | trim | nindent 12 }}
      {{- if or .Values.tls.enabled .Values.auth.enabled }}
          volumeMounts:
            {{- include "brolga.secretMounts" . | trim | nindent 12 }}
      # Argo CD also runs this hook before the first sync, when the Secrets may not exist yet.
      volumes:
        {{- include "brolga.secretVolumes" (dict "root" . "job" true "optional" true) | trim | nindent 8 }}
      {{- end }}
