{{- $component := list . "controller" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
spec:
  replicas: {{ .Values.controller.replicas }}
  selector:
    matchLabels:
      {{- include "bluegreen.selector" $component | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "bluegreen.labels" $component | nindent 8 }}
      annotations:
        {{- merge (dict) .Values.podAnnotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080") | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "bluegreen.name" . }}-controller
      {{- include "bluegreen.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "bluegreen.selector" $component | nindent 14 }}
      containers:
        - name: controller
          command: [bluegreen-controller]
          args:
            - {{ print "--channels=" (join "," .Values.channels) | quote }}
            - --leader-elect=true
            # The brackets are for IPv6; an IPv4 address may have them too.
            - "--metrics-address=[$(POD_IP)]:8080"
            - "--probe-address=[$(POD_IP)]:8081"
            {{- with .Values.nacos.registryAddress }}
            - {{ print "--registry=" . | quote }}
            {{- end }}
            {{- with .Values.nacos.registryGroup }}
            - {{ print "--registry-group=" . | quote }}
            {{- end }}
            {{- with .Values.panel.url }}
            - {{ print "--panel-url=" . | quote }}
            {{- end }}
            {{- if .Values.allow.commands }}
            - --allow-commands
            {{- end }}
            {{- with .Values.allow.urls }}
            - {{ print "--allow-urls=" (join "," .) | quote }}
            {{- end }}
            {{- with .Values.allow.variables }}
            - {{ print "--allow-variables=" (join "," .) | quote }}
            {{- end }}
          {{- include "bluegreen.container" . | nindent 10 }}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          {{- with .Values.controller.envFromSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 8080}
            - {name: probes, containerPort: 8081}
          {{- include "bluegreen.probes" "probes" | nindent 10 }}
          resources:
            {{- toYaml .Values.controller.resources | nindent 12 }}
{{- if gt (int .Values.controller.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "bluegreen.selector" $component | nindent 6 }}
{{- end }}
