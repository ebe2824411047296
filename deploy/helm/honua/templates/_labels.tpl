{{/*
The labels that select a component's pods. Kubernetes refuses to change a selector, and Helm can adopt the objects of the
Kustomize base only if theirs are the same. So these never include the release.
*/}}
{{- define "honua.selector" -}}
app.kubernetes.io/name: honua
app.kubernetes.io/component: {{ . }}
{{- end }}

{{/* The labels of an object. The argument is a list of the root context, and of maps with further labels. */}}
{{- define "honua.labels" -}}
{{- $root := first . }}
{{- $labels := deepCopy ($root.Values.commonLabels | default dict) }}
{{- $_ := set $labels "app.kubernetes.io/name" "honua" }}
{{- $_ = set $labels "app.kubernetes.io/part-of" "honua-gitops" }}
{{- $_ = set $labels "app.kubernetes.io/instance" $root.Release.Name }}
{{- $_ = set $labels "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- /* Flux appends +REVISION to the version, and a label may not contain a plus. */}}
{{- $_ = set $labels "helm.sh/chart" (printf "honua-%s" $root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_.") }}
{{- range compact (rest .) }}
{{- $labels = mergeOverwrite $labels . }}
{{- end }}
{{- toYaml $labels }}
{{- end }}

{{/* The namespace and the labels of an object. The argument is that of honua.labels. */}}
{{- define "honua.metadata" -}}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "honua.labels" . | nindent 2 }}
{{- end }}
