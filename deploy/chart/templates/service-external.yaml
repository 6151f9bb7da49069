{{- if .Values.external.enabled -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "brokersim.name" . }}-external
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
spec:
  type: NodePort
  selector:
    {{- include "brokersim.selector" . | nindent 4 }}
  ports:
    {{- range $i := until (int (include "brokersim.ports" .)) }}
    - name: broker-{{ add1 $i }}
      port: {{ add $.Values.external.firstPort $i }}
      nodePort: {{ add $.Values.external.firstPort $i }}
    {{- end }}
{{- end }}
