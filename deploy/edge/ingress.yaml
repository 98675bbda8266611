# A service of a channel that is the entry itself: web, with a Service per colour.
# The main ingress leads to green, the canary to blue; ingress.sh sets its weight.
apiVersion: v1
kind: Service
metadata:
  name: web-blue
spec:
  selector: {app: web, color: blue}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: web-green
spec:
  selector: {app: web, color: green}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-green
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: web-green, port: {name: http}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-blue
  annotations:
    nginx.ingress.kubernetes.io/canary: "true"
    nginx.ingress.kubernetes.io/canary-weight: "5000"
    nginx.ingress.kubernetes.io/canary-weight-total: "10000"
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: web-blue, port: {name: http}}
