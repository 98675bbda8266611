{{- if .Values.panel.enabled }}
{{- $component := list . "panel" }}
{{- $name := print (include "bluegreen.name" .) "-panel" }}
{{- $panel := .Values.panel }}
{{- $tokens := $panel.existingSecret }}
{{- if include "bluegreen.generatesToken" . }}
{{- $tokens = $name }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "token" "" | b64dec }}
{{- $token := $stored | default (print "bgp_" (randAlphaNum 32)) -}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
data:
  token: {{ b64enc $token }}
  tokens: {{ print "admin admin sha256:" (sha256sum $token) | b64enc }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
spec:
  replicas: 1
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
        - name: panel
          command: [bluegreen, panel]
          args:
            # All addresses of the pod, because kubectl port-forward connects to loopback.
            - --listen=:8850
            {{- with .Values.nacos.registryAddress }}
            - {{ print "--registry=" . | quote }}
            {{- end }}
            {{- with .Values.nacos.registryGroup }}
            - {{ print "--registry-group=" . | quote }}
            {{- end }}
            {{- with $panel.url }}
            - {{ print "--url=" . | quote }}
            {{- end }}
            {{- with $panel.prometheus }}
            - {{ print "--prometheus=" . | quote }}
            {{- end }}
            {{- if $panel.oidc.issuer }}
            {{- $_ := required "panel.oidc.issuer needs panel.url: the provider sends users back to it" $panel.url }}
            {{- if not $panel.oidc.roles }}
            {{- fail "panel.oidc.issuer needs panel.oidc.roles, such as {release: operator}" }}
            {{- end }}
            - {{ print "--oidc-issuer=" $panel.oidc.issuer | quote }}
            - {{ print "--oidc-client=" $panel.oidc.client | quote }}
            - {{ print "--oidc-claim=" $panel.oidc.claim | quote }}
            {{- range $group, $role := $panel.oidc.roles }}
            - {{ print "--oidc-roles=" $group "=" $role | quote }}
            {{- end }}
            {{- end }}
            {{- range $panel.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "bluegreen.container" . | nindent 10 }}
            {{- with $tokens }}
            - {name: BLUE_GREEN_PANEL_TOKENS, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: tokens}}}
            {{- end }}
            {{- if $panel.oidc.issuer }}
            - name: BLUE_GREEN_PANEL_OIDC_SECRET
              valueFrom:
                secretKeyRef:
                  name: {{ required "panel.oidc.issuer needs panel.oidc.existingSecret, with the key clientSecret" $panel.oidc.existingSecret | quote }}
                  key: clientSecret
            {{- end }}
          ports:
            - {name: http, containerPort: 8850}
          {{- include "bluegreen.probes" "http" | nindent 10 }}
          resources:
            {{- toYaml $panel.resources | nindent 12 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "bluegreen.metadata" $component | nindent 2 }}
spec:
  selector:
    {{- include "bluegreen.selector" $component | nindent 4 }}
  ports:
    - {name: http, port: 8850, targetPort: http}
{{- end }}
