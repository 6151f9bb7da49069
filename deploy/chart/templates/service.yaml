apiVersion: v1
kind: Service
metadata:
  name: {{ include "brokersim.name" . }}
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # so that clients do not cache a failed lookup while the pod starts
  selector:
    {{- include "brokersim.selector" . | nindent 4 }}
  ports:
    {{- range $i := until (int (include "brokersim.ports" .)) }}
    - name: broker-{{ add1 $i }}
      port: {{ add 9092 $i }}
    {{- end }}
    - name: control
      port: 8080
    {{- if .Values.zookeeper.enabled }}
    {{- range $i := until (int .Values.coordinators) }}
    - name: zookeeper-{{ add1 $i }}
      port: {{ add 2181 $i }}
    {{- end }}
    {{- end }}
    {{- if .Values.rocketmq.enabled }}
    - name: rocketmq
      port: 9876
    {{- end }}
