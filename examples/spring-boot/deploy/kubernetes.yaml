apiVersion: apps/v1
kind: Deployment
metadata:
  name: payments
spec:
  # The replicas need no names: each start uses new transactional ids.
  replicas: 2
  selector:
    matchLabels:
      app: payments
  template:
    metadata:
      labels:
        app: payments
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8081"
        prometheus.io/path: /actuator/prometheus
    spec:
      # 5 s for preStop, 30 s each for the processor and the web server, 10 s for the pool, and a reserve.
      terminationGracePeriodSeconds: 90
      containers:
        - name: payments
          image: payments:0.1.0
          env:
            - name: SPRING_KAFKA_BOOTSTRAPSERVERS
              value: kafka:9092
            - name: MANAGEMENT_SERVER_ADDRESS
              value: 0.0.0.0
            - name: JAVA_TOOL_OPTIONS
              value: -XX:+ExitOnOutOfMemoryError
          ports:
            - name: http
              containerPort: 8080
            - name: management
              containerPort: 8081
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              memory: 1Gi
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
            periodSeconds: 2
            failureThreshold: 60
          # A FAILED processor fails this probe, so the pod restarts until the cause is gone. An outage does not fail it.
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
            failureThreshold: 9 # 90 s, so that Prometheus sees the failure before the restart
          # Readiness includes the processor, so a rollout stops if the new version cannot start it.
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: management
          lifecycle:
            # The Service needs a moment to remove the pod. This action needs Kubernetes 1.30.
            preStop:
              sleep:
                seconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: payments
spec:
  selector:
    app: payments
  ports:
    - port: 80
      targetPort: http
---
# The management port has no login. Only pods in the namespace "monitoring" may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: payments
spec:
  podSelector:
    matchLabels:
      app: payments
  ingress:
    - ports:
        - port: http
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: management
