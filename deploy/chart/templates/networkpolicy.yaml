{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "brokersim.name" . }}
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "brokersim.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- range $i := until (int (include "brokersim.ports" .)) }}
        - port: {{ add 9092 $i }}
        {{- if $.Values.external.enabled }}
        - port: {{ add $.Values.external.firstPort $i }}
        {{- end }}
        {{- end }}
    - from:
        - podSelector:
            matchLabels:
              brokersim/admin: "true"
{{- end }}
