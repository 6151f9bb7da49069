# brokersim without Helm: one pod for tests and teaching, not for production. See docs/kubernetes.md.
#
#   kubectl create secret generic brokersim-control --from-literal=token="$(openssl rand -hex 16)"
#   kubectl apply -f deploy/kubernetes.yaml
#
# "make kubernetes-yaml" generates this file from the chart.
---
# Source: brokersim/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: brokersim
  labels:
    app.kubernetes.io/name: brokersim
    app.kubernetes.io/instance: "brokersim"
spec:
  clusterIP: None
  publishNotReadyAddresses: true # so that clients do not cache a failed lookup while the pod starts
  selector:
    app.kubernetes.io/name: brokersim
    app.kubernetes.io/instance: "brokersim"
    app.kubernetes.io/component: cluster
  ports:
    - name: broker-1
      port: 9092
    - name: broker-2
      port: 9093
    - name: broker-3
      port: 9094
    - name: control
      port: 8080

---
# Source: brokersim/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: brokersim
  labels:
    app.kubernetes.io/name: brokersim
    app.kubernetes.io/instance: "brokersim"
spec:
  replicas: 1 # a second pod would be a second cluster behind the same name
  podManagementPolicy: Parallel # so that an update also replaces a pod that cannot start
  serviceName: brokersim
  selector:
    matchLabels:
      app.kubernetes.io/name: brokersim
      app.kubernetes.io/instance: "brokersim"
      app.kubernetes.io/component: cluster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: brokersim
        app.kubernetes.io/instance: "brokersim"
        app.kubernetes.io/component: cluster
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: brokersim
          image: "localhost/brokersim:dev"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          args:
            - up
            - --brokers=3
            - --coordinators=3
            - --listen=0.0.0.0
            - --advertise=brokersim.$(POD_NAMESPACE).svc.cluster.local
            - --listener=local=localhost:19092@127.0.0.1
            - --control=8080
            - --control-listen=0.0.0.0
            - "--config=log.retention.bytes=16777216"
            - "--config=log.retention.check.interval.ms=500"
            - "--config=log.segment.bytes=4194304"
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: BROKERSIM_BROKERS # for subcommands under kubectl exec
              value: localhost:19092,localhost:19093,localhost:19094
            - name: BROKERSIM_CONTROL_TOKEN
              valueFrom:
                secretKeyRef:
                  name: "brokersim-control"
                  key: token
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
