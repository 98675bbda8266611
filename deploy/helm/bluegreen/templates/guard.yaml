{{- $component := list . "guard" }}
{{- if .Values.guard.channels -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
spec:
  # Two guards would undo each other's edits after each step. A release waits while there is none.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "bluegreen.selector" $component | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "bluegreen.labels" $component | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      {{- include "bluegreen.pod" . | nindent 6 }}
      containers:
        {{- $nacos := merge (dict "existingSecret" (.Values.guard.existingSecret | default .Values.nacos.existingSecret)) .Values.nacos }}
        {{- $root := dict "Values" (merge (dict "nacos" $nacos) (omit .Values "nacos")) }}
        {{- range $i, $channel := .Values.guard.channels }}
        - name: guard-{{ $i }}
          command: [bluegreen, registry, guard]
          args:
            - {{ print "--channel=" $channel | quote }}
            {{- with $nacos.registryAddress }}
            - {{ print "--registry=" . | quote }}
            {{- end }}
            {{- with $nacos.registryGroup }}
            - {{ print "--registry-group=" . | quote }}
            {{- end }}
            {{- range $.Values.guard.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "bluegreen.container" $root | nindent 10 }}
          resources:
            {{- toYaml $.Values.guard.resources | nindent 12 }}
        {{- end }}
{{- end }}
