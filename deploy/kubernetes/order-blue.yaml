# The blue half of the service order. order-green.yaml is the same with the other
# colour; a test holds that. A release replaces the version in one of them, and
# only while its colour is drained.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: order-blue
  labels: {app: order, color: blue, channel: checkout}
spec:
  # No replicas: the autoscaler below sets them.
  selector:
    matchLabels: {app: order, color: blue}
  strategy:
    # For a hotfix of a colour that serves. On a drained colour nothing depends on it.
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 25%}
  template:
    metadata:
      labels: {app: order, color: blue, channel: checkout, version: 2026-11-21-a}
    spec:
      # Longer than BLUE_GREEN_STOP_LIMIT. After this time Kubernetes kills the process.
      terminationGracePeriodSeconds: 45
      # Each half has to carry the whole load alone, also without one zone.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: order, color: blue}
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: order
          image: registry.example.com/order:2026-11-21-a
          ports:
            - {name: triple, containerPort: 20000}
            - {name: health, containerPort: 8081}
          env:
            - {name: BLUE_GREEN_COLOR, value: blue}
            - {name: BLUE_GREEN_SERVICE, value: order}
            - name: BLUE_GREEN_VERSION
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['version']"}
            - {name: BLUE_GREEN_NACOS_ADDR, value: "nacos-0.nacos:8848,nacos-1.nacos:8848,nacos-2.nacos:8848"}
            - {name: BLUE_GREEN_NACOS_NAMESPACE, value: bluegreen}
            - name: BLUE_GREEN_NACOS_USERNAME
              valueFrom:
                secretKeyRef: {name: bluegreen-nacos, key: username}
            - name: BLUE_GREEN_NACOS_PASSWORD
              valueFrom:
                secretKeyRef: {name: bluegreen-nacos, key: password}
            # Last good rules and Nacos clients' files go below these.
            - {name: XDG_CACHE_HOME, value: /var/cache/order}
            - {name: BLUE_GREEN_NACOS_CACHE_DIR, value: /var/cache/order/nacos}
            - {name: BLUE_GREEN_STOP_LIMIT, value: 40s}
          # No preStop: the SDK takes the records back at SIGTERM and goes on
          # serving until callers have noticed; see docs/services.md.
          startupProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 500m, memory: 256Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: cache, mountPath: /var/cache/order}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # Survives the restart of a container, not of the pod: then the rules are
        # read from Nacos.
        - name: cache
          emptyDir: {sizeLimit: 64Mi}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: order-blue
  labels: {app: order, color: blue, channel: checkout}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: order-blue}
  # A drained colour idles and is scaled down to this; it has to carry the first
  # steps of the ramp.
  minReplicas: 2
  maxReplicas: 12 # what the whole load needs: the other colour may be drained
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 50}
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 0
      policies:
        - {type: Percent, value: 100, periodSeconds: 15}
    scaleDown:
      # Longer than a release holds a colour without load: what is scaled down
      # would be missed when its share comes back.
      stabilizationWindowSeconds: 3600
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: order-blue
  labels: {app: order, color: blue, channel: checkout}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app: order, color: blue}
