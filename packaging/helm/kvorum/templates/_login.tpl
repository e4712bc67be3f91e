{{/*
Keeps a rollback from bringing back an old login. Takes (list ROOT DATA), with the data of the chart's
Secret, if it has one.

A rollback renders nothing: it applies the Secrets of its revision as they were. So it cannot keep the
present login, and can only be refused. The ConfigMap NAME-login describes the installed login.
*/}}
{{- define "kvorum.loginGuard" -}}
{{- $root := first . -}}
{{- $auth := $root.Values.auth -}}
{{- $name := include "kvorum.name" $root -}}
{{- /* The random cluster secret is in the checksum too, so that it does not help to guess the password. */ -}}
{{- $secrets := last . | default (pick $auth "existingSecret" "passwordKey") | toJson | sha256sum -}}
{{- $users := "none" -}}
{{- if or $root.Values.users $root.Values.existingUsersSecret -}}
  {{- $users = print $root.Values.existingUsersSecret (include "kvorum.aclfile" $root) | sha256sum -}}
{{- end -}}
{{- $login := printf "%s %s %s" $secrets $users (dig "enabled" true $auth | ternary "closed" "open") -}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list $root "-login") | nindent 2 }}
data:
  login: {{ quote $login }}

{{- /*
An upgrade that has failed may be undone with its login, or --atomic would leave it half done. So
NAME-login-undo has the login of the last successful revision, until the last hook deletes it.
*/}}
{{- $installed := lookup "v1" "ConfigMap" $root.Release.Namespace (print $name "-login") | dig "data" "login" "" }}
{{- $earlier := lookup "v1" "ConfigMap" $root.Release.Namespace (print $name "-login-undo") | dig "data" "login" "" }}
{{- if and $installed (ne $installed $login) }}
{{ include "kvorum.setMarker" (list $root "-login-undo" "pre-upgrade" (dict "login" ($earlier | default $installed))) }}
{{- end }}
{{ include "kvorum.deleteMarker" (list $root "-login-undo" "post-install,post-upgrade,post-rollback") }}
---
{{ include "kvorum.hookJobHead" (list "pre-rollback" $root "login" -1) }}
  template:
    {{- include "kvorum.jobPodMetadata" $root | nindent 4 }}
    spec:
      {{- include "kvorum.hookPodFields" $root | nindent 6 }}
      containers:
        - name: login
          {{- include "kvorum.container" $root | nindent 10 }}
          {{- include "kvorum.script" (list $root "login.sh") | nindent 10 }}
          args: [{{ quote $root.Release.Namespace }}, {{ $name }}-login-undo]
          env:
            - {name: WANTED_LOGIN, value: {{ quote $login }}}
            - name: INSTALLED_LOGIN
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-login, key: login, optional: true}
            - name: LOGIN_BEFORE_FAILURE
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-login-undo, key: login, optional: true}
            - name: ALLOW
              valueFrom:
                configMapKeyRef: {name: {{ $name }}-login-undo, key: allow, optional: true}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 200m, memory: 64Mi}
{{- end -}}
