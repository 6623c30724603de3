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

{{- /* Helm reads a number in a file as a float, and would print 20261226 as 2.0261226e+07. */}}
{{- define "noctua.tag" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion }}
{{- kindIs "float64" $tag | ternary (toJson $tag) $tag }}
{{- end }}
