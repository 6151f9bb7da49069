{{/* The name of the StatefulSet and the headless Service. Kubernetes adds 11 characters to it in a label. */}}
{{- define "brokersim.name" -}}
{{- $name := contains "brokersim" .Release.Name | ternary .Release.Name (printf "%s-brokersim" .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "brokersim.labels" -}}
app.kubernetes.io/name: brokersim
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "brokersim.selector" -}}
{{ include "brokersim.labels" . }}
app.kubernetes.io/component: cluster
{{- end -}}

{{/* The host that the brokers advertise inside Kubernetes. It takes the root and a namespace. */}}
{{- define "brokersim.host" -}}
{{- include "brokersim.name" (first .) }}.{{ last . }}.svc.{{ (first .).Values.clusterDomain -}}
{{- end -}}

{{/* The addresses of all brokers. It takes the root, a host and the port of broker 1. */}}
{{- define "brokersim.bootstrap" -}}
{{- range $i := until (int (first .).Values.brokers) }}{{ if $i }},{{ end }}{{ index $ 1 }}:{{ add (last $) $i }}{{ end -}}
{{- end -}}

{{- define "brokersim.insideBootstrap" -}}
{{- include "brokersim.bootstrap" (list . (include "brokersim.host" (list . .Release.Namespace)) 9092) -}}
{{- end -}}

{{/* The number of brokers that get a port in the Services and the NetworkPolicy. */}}
{{- define "brokersim.ports" -}}
{{- add .Values.brokers (.Values.external.sparePorts | default 0) -}}
{{- end -}}

{{/* A value as text. Helm reads numbers as floats, and would print 16777216 as 1.6777216e+07. */}}
{{- define "brokersim.text" -}}
{{- kindIs "string" . | ternary . (toJson .) -}}
{{- end -}}

{{- define "brokersim.caSecret" -}}
{{- .Values.tls.existingSecret | default (printf "%s-ca" (include "brokersim.name" .)) -}}
{{- end -}}

{{- define "brokersim.tokenVariable" -}}
- name: BROKERSIM_CONTROL_TOKEN
  valueFrom:
    secretKeyRef:
      name: {{ .Values.control.existingSecret | default (printf "%s-control" (include "brokersim.name" .)) | quote }}
      key: token
{{- end -}}

{{/* What the cluster's pod and the test pod have in common. */}}
{{- define "brokersim.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "brokersim.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (include "brokersim.text" .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
{{- with .Values.resources }}
resources:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}
