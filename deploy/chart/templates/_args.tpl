{{/* The arguments of the cluster's container. Kubernetes replaces $(NAME) with the container's variable. */}}
{{- define "brokersim.args" -}}
{{- $v := .Values -}}
- up
- --brokers={{ $v.brokers }}
- --coordinators={{ $v.coordinators }}
- --listen=0.0.0.0
- --advertise={{ include "brokersim.host" (list . "$(POD_NAMESPACE)") }}
- --listener=local=localhost:19092@127.0.0.1
{{- if $v.external.enabled }}
{{- /* The brackets are for an IPv6 address, and do no harm to other hosts. */}}
- --listener=outside=[{{ $v.external.host | default "$(NODE_IP)" }}]:{{ $v.external.firstPort }}
{{- end }}
- --control=8080
- --control-listen=0.0.0.0
{{- if $v.persistence.enabled }}
- --data-dir=/data
- --grow
- --prune
{{- end }}
{{- if $v.zookeeper.enabled }}
- --zookeeper=2181
- --zookeeper-listen=0.0.0.0
{{- end }}
{{- if $v.rocketmq.enabled }}
- --rocketmq=9876
- --rocketmq-listen=0.0.0.0
{{- end }}
{{- if $v.sasl.enabled }}
- --mechanisms={{ join "," $v.sasl.mechanisms }}
{{- end }}
{{- if $v.tls.enabled }}
- --tls=/tls
{{- end }}
{{- if or $v.sasl.enabled $v.tls.enabled }}
- --secure=CLIENTS{{ if $v.external.enabled }},outside{{ end }}
{{- end }}
{{- range $key, $value := $v.configs }}
- {{ printf "--config=%s=%s" $key (include "brokersim.text" $value) | quote }}
{{- end }}
{{- range $v.topics }}
{{- $replicas := int (.replicas | default (min 3 $v.brokers)) }}
{{- if gt $replicas (int $v.brokers) }}
{{- fail (printf "topic %s has %d replicas, but brokers is %d; lower the first or raise the second" .name $replicas (int $v.brokers)) }}
{{- end }}
{{- $topic := printf "--topic=%s:%d:%d" .name (int (.partitions | default 1)) $replicas }}
{{- range $key, $value := .configs }}
{{- $topic = printf "%s:%s=%s" $topic $key (include "brokersim.text" $value) }}
{{- end }}
- {{ quote $topic }}
{{- end }}
{{- range $v.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end -}}
