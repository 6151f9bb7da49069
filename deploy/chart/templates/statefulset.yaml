{{- $name := include "brokersim.name" . -}}
{{- $claim := .Values.persistence.existingClaim -}}
{{- if and $claim (not .Values.persistence.enabled) }}
{{- fail "persistence.existingClaim needs persistence.enabled" }}
{{- end }}
{{- include "brokersim.checkUpgrade" (list . (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
{{- if or .Values.sasl.enabled .Values.control.token }}
{{- /*
The process reads its Secrets only when it starts, so a hash of them replaces the pod after a change. The hash has a
secret salt, because everyone who may read pods could otherwise test guesses of the passwords.
*/}}
{{- $salt := dig "data" "salt" "" (lookup "v1" "Secret" .Release.Namespace (printf "%s-salt" $name)) | default (randBytes 32) }}
{{- $_ := set $annotations "brokersim/secrets" (list $salt .Values.sasl.users .Values.control.token | toJson | sha256sum) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-salt
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
data:
  salt: {{ quote $salt }}
---
{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "brokersim.labels" . | nindent 4 }}
spec:
  replicas: 1 # a second pod would be a second cluster behind the same name
  podManagementPolicy: Parallel # so that an update also replaces a pod that cannot start
  serviceName: {{ $name }}
  selector:
    matchLabels:
      {{- include "brokersim.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "brokersim.selector" . | nindent 8 }}
        {{- range $key, $value := .Values.podLabels }}
        {{- if hasKey (include "brokersim.selector" $ | fromYaml) $key }}
        {{- fail (printf "podLabels cannot set %s, because the Services select the pod by it" $key) }}
        {{- end }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "brokersim.pod" . | nindent 6 }}
      containers:
        - name: brokersim
          {{- include "brokersim.container" . | nindent 10 }}
          args:
            {{- include "brokersim.args" . | nindent 12 }}
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- if .Values.external.enabled }}
            - name: NODE_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            {{- end }}
            - name: BROKERSIM_BROKERS # for subcommands under kubectl exec
              value: {{ include "brokersim.bootstrap" (list . "localhost" 19092) }}
            {{- include "brokersim.tokenVariable" . | nindent 12 }}
            {{- if .Values.sasl.enabled }}
            - name: BROKERSIM_UP_USER
              valueFrom:
                secretKeyRef:
                  name: {{ $name }}-users
                  key: users
            {{- end }}
            {{- if dig "limits" "memory" "" (.Values.resources | default dict) }}
            - name: GOMEMLIMIT
              valueFrom:
                resourceFieldRef:
                  resource: limits.memory
            {{- end }}
          ports:
            - name: control
              containerPort: 8080
          # The probes ask the process and not a broker, so no fault restarts the pod or takes it out of a Service.
          readinessProbe:
            httpGet:
              path: /readyz
              port: control
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: control
            timeoutSeconds: 5
            failureThreshold: 6
          {{- if or .Values.persistence.enabled .Values.tls.enabled }}
          volumeMounts:
            {{- if .Values.persistence.enabled }}
            - name: data
              mountPath: /data
            {{- end }}
            {{- if .Values.tls.enabled }}
            - name: tls # up writes client properties next to the certificate authority
              mountPath: /tls
            - name: ca
              mountPath: /tls/ca.pem
              subPath: tls.crt
              readOnly: true
            - name: ca
              mountPath: /tls/ca-key.pem
              subPath: tls.key
              readOnly: true
            {{- end }}
          {{- end }}
      {{- if or $claim .Values.tls.enabled }}
      volumes:
        {{- with $claim }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ quote . }}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          emptyDir:
            medium: Memory
        - name: ca
          secret:
            secretName: {{ include "brokersim.caSecret" . | quote }}
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
        {{- end }}
      {{- end }}
  {{- if and .Values.persistence.enabled (not $claim) }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
