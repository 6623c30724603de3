{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "noctua.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "noctua.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7600}, {port: 7601}]
      {{- with .Values.networkPolicy.peersFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- /* A rule with an empty `from` would admit everybody. */}}
    {{- with .Values.networkPolicy.httpFrom }}
    - ports: [{port: 7602}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
