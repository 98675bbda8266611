# Ordinary Deployments, without colours.
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  replicas: 1
  selector:
    matchLabels: {app: gateway}
  template:
    metadata:
      labels: {app: gateway}
    spec:
      securityContext: {runAsUser: 10001}
      containers:
        - name: shop
          image: tutorial:local
          args: [gateway]
          envFrom:
            - configMapRef: {name: nacos}
          env:
            - {name: SHOP_VERSION, value: v1}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: BLUE_GREEN_PROBE_ADDR, value: "$(POD_IP):8081"}
            - {name: XDG_CACHE_HOME, value: /tmp}
          readinessProbe:
            httpGet: {path: /readyz, port: 8081}
            periodSeconds: 2
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: order}
spec:
  replicas: 2
  selector:
    matchLabels: {app: order}
  template:
    metadata:
      labels: {app: order}
    spec:
      securityContext: {runAsUser: 10001}
      containers:
        - name: shop
          image: tutorial:local
          args: [order]
          envFrom:
            - configMapRef: {name: nacos}
          env:
            - {name: SHOP_VERSION, value: v1}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: BLUE_GREEN_PROBE_ADDR, value: "$(POD_IP):8081"}
            - {name: XDG_CACHE_HOME, value: /tmp}
          readinessProbe:
            httpGet: {path: /readyz, port: 8081}
            periodSeconds: 2
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock}
spec:
  replicas: 2
  selector:
    matchLabels: {app: stock}
  template:
    metadata:
      labels: {app: stock}
    spec:
      securityContext: {runAsUser: 10001}
      containers:
        - name: shop
          image: tutorial:local
          args: [stock]
          envFrom:
            - configMapRef: {name: nacos}
          env:
            - {name: SHOP_VERSION, value: v1}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: BLUE_GREEN_PROBE_ADDR, value: "$(POD_IP):8081"}
            - {name: XDG_CACHE_HOME, value: /tmp}
          readinessProbe:
            httpGet: {path: /readyz, port: 8081}
            periodSeconds: 2
