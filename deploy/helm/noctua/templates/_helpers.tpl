{{- define "noctua.selector" -}}
app.kubernetes.io/name: noctua
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "noctua.labels" -}}
{{ include "noctua.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "noctua.serviceAccount" -}}
{{ .Values.serviceAccount.name | default .Release.Name | quote }}
{{- end }}
