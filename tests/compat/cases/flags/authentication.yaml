cases:
- name: unknown-webhook-version
  server:
    flags: ["--authentication-token-webhook-config-file=${DIR}/hook.json", --authentication-token-webhook-version=v2]
    files: {hook.json: {clusters: [{name: a, cluster: {server: "${WEBHOOK}/review"}}], contexts: [{name: a, context: {cluster: a}}], current-context: a}}
    error: v2
- name: anonymous-off
  server: {flags: [--anonymous-auth=false]}
  steps:
  - {do: GET /readyz, headers: {Authorization: ""}}
