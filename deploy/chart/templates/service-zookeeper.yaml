{{- with .Values.zookeeper.firstNodePort -}}
{{- if not $.Values.zookeeper.enabled }}
{{- fail "zookeeper.firstNodePort needs zookeeper.enabled" }}
{{- end }}
{{- if $.Values.networkPolicy.enabled }}
{{- fail "networkPolicy.enabled admits only pods to ZooKeeper, so zookeeper.firstNodePort would have no effect; leave one out" }}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "brokersim.name" $ }}-zookeeper
  labels:
    {{- include "brokersim.labels" $ | nindent 4 }}
spec:
  type: NodePort
  selector:
    {{- include "brokersim.selector" $ | nindent 4 }}
  ports:
    {{- range $i := until (int $.Values.coordinators) }}
    - name: zookeeper-{{ add1 $i }}
      port: {{ add 2181 $i }}
      nodePort: {{ add $.Values.zookeeper.firstNodePort $i }}
    {{- end }}
{{- end }}
