{{- /* All Secrets are in one template, because two of them hold the same generated certificate. */ -}}
{{- $name := include "brokersim.name" . -}}
{{- $v := .Values -}}

{{- if not $v.control.existingSecret }}
{{- $kept := dig "data" "token" "" (lookup "v1" "Secret" .Release.Namespace (printf "%s-control" $name)) | b64dec }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-control
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
data:
  token: {{ $v.control.token | default $kept | default (randAlphaNum 32) | b64enc | quote }}
{{- end }}

{{- $properties := list (printf "bootstrap.servers=%s" (include "brokersim.insideBootstrap" .)) }}
{{- $properties = append $properties (printf "security.protocol=%s%s" (ternary "" "SASL_" (not $v.sasl.enabled)) (ternary "PLAINTEXT" "SSL" (not $v.tls.enabled))) }}

{{- if $v.sasl.enabled }}
{{- if not $v.sasl.users }}
{{- fail "sasl.enabled needs at least one entry in sasl.users, with a name and a password" }}
{{- end }}
{{- $users := list }}
{{- range $v.sasl.users }}
{{- $users = append $users (printf "\"%s:%s\"" .name .password) }}
{{- end }}
{{- $user := first $v.sasl.users }}
{{- $mechanism := first $v.sasl.mechanisms }}
{{- $module := eq $mechanism "PLAIN" | ternary "plain.PlainLoginModule" "scram.ScramLoginModule" }}
{{- $properties = append $properties (printf "sasl.mechanism=%s" $mechanism) }}
{{- $properties = append $properties (printf "sasl.jaas.config=org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";" $module $user.name $user.password) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-users
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
data:
  users: {{ join " " $users | b64enc | quote }}
{{- end }}

{{- $ca := dict }}
{{- if $v.tls.enabled }}
{{- $properties = concat $properties (list "ssl.truststore.type=PEM" "ssl.truststore.location=/client/ca.pem") }}
{{- if not $v.tls.existingSecret }}
{{- $ca = dig "data" dict (lookup "v1" "Secret" .Release.Namespace (include "brokersim.caSecret" .)) }}
{{- if not $ca }}
{{- $new := genCA "brokersim CA" 3650 }}
{{- $ca = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) }}
{{- end }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "brokersim.caSecret" . }}
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
data:
  {{- toYaml $ca | nindent 2 }}
{{- end }}
{{- end }}

{{- if or $v.sasl.enabled $v.tls.enabled }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-client
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
data:
  client.properties: {{ printf "%s\n" (join "\n" $properties) | b64enc | quote }}
  {{- with get $ca "tls.crt" }}
  ca.pem: {{ quote . }}
  {{- end }}
{{- end }}
