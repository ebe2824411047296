{{/*
The path prefixes that are reachable from outside, separated by spaces. Clients of a Honua.Server use /v1/ogc, and the
layers' pages load their styles and scripts from /ui/static.
*/}}
{{- define "honua.publicPaths" -}}
/ogc /v1/ogc /environments {{ ternary "/ui" "/ui/static" .Values.console.public }} /webhooks
{{- end }}
