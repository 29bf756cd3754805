{{/*
A rollback applies the stored manifest of its target revision, which would restore retired credentials. This hook of that revision
fails if one of its Secrets has been deleted or changed since. Jobs are not confidential, so it contains only checksums.
*/}}
{{- define "brolga.checkSecrets" -}}
{{- $names := keys .secrets | sortAlpha -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "brolga.fullname" .root }}-check-secrets
  {{- include "brolga.metadata" .root | nindent 2 }}
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-weight: "-1" # check-scale logs in with these Secrets
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "brolga.jobPod" .root | nindent 4 }}
          command:
            - sh
            - -c
            - |
              reject() {
                echo "The Secret $1 has been $2 since this revision, so a rollback would undo a rotation of credentials."
                echo "Cancel the rollback with this command, and use helm upgrade to restore earlier values:"
                echo "  kubectl delete secret -n {{ .root.Release.Namespace }} -l owner=helm,name={{ .root.Release.Name }},status=pending-rollback"
                echo "If the Secret was deleted by mistake, read Rollbacks in docs/reference/helm-chart.md first."
                exit 1
              }
              {{- range $i, $name := $names }}
              test -e /etc/brolga/secrets/{{ $i }} || reject {{ squote $name }} deleted
              {{- with (get $.secrets $name).value }}
              sha256sum /etc/brolga/secrets/{{ $i }} | grep -q ^{{ b64dec . | sha256sum }} || reject {{ squote $name }} changed
              {{- end }}
              {{- end }}
          volumeMounts:
            - {name: secrets, mountPath: /etc/brolga/secrets, readOnly: true}
      volumes:
        - name: secrets
          projected:
            sources:
              {{- range $i, $name := $names }}
              - secret:
                  name: {{ quote $name }}
                  optional: true
                  items: [{key: {{ (get $.secrets $name).key }}, path: {{ quote $i }}}]
              {{- end }}
{{- end -}}
