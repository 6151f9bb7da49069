{{- $name := include "brokersim.name" . -}}
{{- $secured := or .Values.sasl.enabled .Values.tls.enabled -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
    brokersim/admin: "true"
  annotations:
    helm.sh/hook: test
    {{- /* "helm uninstall" leaves hooks behind. An older Helm would delete the pod before --logs has read it. */}}
    helm.sh/hook-delete-policy: before-hook-creation{{ if semverCompare ">=4.1.1-0" .Capabilities.HelmVersion.Version }},hook-succeeded{{ end }}
spec:
  {{- include "brokersim.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: selftest
      {{- include "brokersim.container" . | nindent 6 }}
      args:
        - selftest
        - --remote
        - --timeout=60s
        - --brokers={{ include "brokersim.insideBootstrap" . }}
        - --control={{ include "brokersim.host" (list . .Release.Namespace) }}:8080
        {{- if $secured }}
        - --command-config=/client/client.properties
        {{- end }}
      env:
        {{- include "brokersim.tokenVariable" . | nindent 8 }}
      {{- if $secured }}
      volumeMounts:
        - name: client
          mountPath: /client
  volumes:
    - name: client
      projected:
        sources:
          - secret:
              name: {{ $name }}-client
          {{- if and .Values.tls.enabled .Values.tls.existingSecret }}
          - secret:
              name: {{ quote .Values.tls.existingSecret }}
              items:
                - {key: tls.crt, path: ca.pem}
          {{- end }}
      {{- end }}
