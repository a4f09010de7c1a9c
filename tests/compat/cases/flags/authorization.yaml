shared:
- &hook
  current-context: hook
  contexts: [{name: hook, context: {cluster: hook, user: server}}]
  clusters: [{name: hook, cluster: {server: "${WEBHOOK}/review", certificate-authority: ca.pem}}]
  users: [{name: server, user: {token: sesame}}]
- &down {clusters: [{cluster: {server: "${CLOSED}/review"}}]}
- &hook-flag --authorization-webhook-config-file=${DIR}/hook.yaml
- &from-file {flags: ["--authorization-config=${DIR}/authz.yaml"], without: [--authorization-mode]}
- &config {apiVersion: apiserver.config.k8s.io/v1, kind: AuthorizationConfiguration}
- &rbac {type: RBAC, name: rbac}
- &webhook
  timeout: 1s
  subjectAccessReviewVersion: v1
  matchConditionSubjectAccessReviewVersion: v1
  failurePolicy: NoOpinion
  connectionInfo: {type: KubeConfigFile, kubeConfigFile: "${DIR}/hook.yaml"}
- &review {do: POST /apis/authorization.k8s.io/v1/subjectaccessreviews, show: [status]}
- &pods {verb: list, resource: pods, namespace: default}
- &list {do: GET /api/v1/namespaces/default/pods, show: [kind, message, text]}
- &rules {do: POST /apis/authorization.k8s.io/v1/selfsubjectrulesreviews, body: {spec: {namespace: default}}, show: [status.incomplete, status.evaluationError]}
- &node {Authorization: Bearer nodetoken}
- &as-node {headers: *node, show: none}

cases:
- name: webhook-before-rbac
  server: {flags: ["--authorization-mode=Webhook,RBAC", *hook-flag], without: [--authorization-mode], files: {hook.yaml: *hook}}
  steps:
  - {<<: *list, headers: {Impersonate-User: hook/set/allowed/true}}
  - {<<: *list, headers: {Impersonate-User: hook/set/reason/no}}
  - {<<: *list, headers: {Impersonate-User: hook/set/denied/true/set/reason/never}}
  - {<<: *list, headers: {Impersonate-User: hook/set/denied/true/set/allowed/true}}
  - {<<: *list, headers: {Impersonate-User: hook/set/denied/true, Impersonate-Group: "system:masters"}}
  - {do: GET /api, headers: {Impersonate-User: hook/set/denied/true}}
  - {do: GET /api, headers: {Impersonate-User: hook/http/503}, show: [kind]}
  - {do: "GET /api/v1/pods?limit=1&a=<", headers: {Impersonate-User: hook/http/503}, headersShown: [Content-Type]}
  - {<<: *list, headers: {Impersonate-User: hook/version/v1}}
  - {<<: *list, headers: {Impersonate-User: hook/failonce/429/set/allowed/true}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/spec/reason, Impersonate-Group: dev, Impersonate-Uid: "1", Impersonate-Extra-Scope: a}}
  - {do: GET /metrics, headers: {Impersonate-User: hook/echo/spec/reason}}
  - do: GET /api/v1/pods?fieldSelector=spec.nodeName=a,status.phase!=Failed&labelSelector=z,b in (y,x),!c,d>1,a!=e
    headers: {Impersonate-User: hook/echo/spec.resourceAttributes/reason}
  - {do: "GET /api/v1/pods?labelSelector=((", headers: {Impersonate-User: hook/echo/spec.resourceAttributes/reason}}
  - {do: "GET /api/v1/namespaces/a/pods/b/status?labelSelector=c", headers: {Impersonate-User: hook/echo/spec.resourceAttributes/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call/reason}}
  - {<<: *review, body: {spec: {user: hook/set/allowed/true/set/reason/fine, resourceAttributes: *pods}}}
  - {<<: *review, body: {spec: {user: hook/set/denied/true/set/evaluationError/ignored, resourceAttributes: *pods}}}
  - {<<: *review, body: {spec: {user: hook/http/403, resourceAttributes: *pods}}}
  - <<: *review
    body:
      spec:
        user: hook/echo/spec.resourceAttributes/reason
        resourceAttributes:
          <<: *pods
          fieldSelector: {requirements: [{key: a, operator: In, values: ["x,y"]}, {key: b, operator: NotIn, values: [z]}]}
          labelSelector: {requirements: [{key: a, operator: In, values: [x, y]}, {key: b, operator: DoesNotExist}]}
  - {<<: *rules, headers: {Authorization: Bearer alicetoken}}
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body:
      metadata: {name: asks}
      spec:
        matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]}
        variables: [{name: check, expression: "authorizer.group('').resource('pods').labelSelector('a=b').check('list')"}]
        validations: [{expression: "variables.check.allowed()", messageExpression: "'no: ' + variables.check.reason() + variables.check.error()"}]
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
    body: {metadata: {name: asks}, spec: {policyName: asks, validationActions: [Deny]}}
    show: none
  - do: POST /api/v1/namespaces/default/configmaps?dryRun=All
    body: {metadata: {name: a}}
    headers: {Impersonate-User: hook/echo/spec.resourceAttributes/reason/if/spec.resourceAttributes.verb/create/set/allowed/true}
    until: {status: 422}
    show: [message]
  - do: POST /api/v1/namespaces/default/configmaps?dryRun=All
    body: {metadata: {name: a}}
    headers: {Impersonate-User: hook/set/allowed/true}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/clusterroles
    body: {metadata: {name: all}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
    headers: {Impersonate-User: hook/if/spec.resourceAttributes.verb/create/set/allowed/true}
    show: [reason]
  - do: POST /apis/rbac.authorization.k8s.io/v1/clusterroles
    body: {metadata: {name: all}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
    headers: {Impersonate-User: hook/set/allowed/true}
    show: none
  - do: PATCH /api/v1/namespaces/default/secrets/a?fieldManager=a
    type: application/apply-patch+yaml
    body: {apiVersion: v1, kind: Secret}
    headers: {Impersonate-User: hook/set/allowed/true/if/spec.resourceAttributes.verb/create/http/503}
- name: webhook-v1-without-cache
  server:
    flags:
    - --authorization-mode=AlwaysDeny
    - --authorization-mode=Webhook
    - *hook-flag
    - --authorization-webhook-version=v1
    - --authorization-webhook-cache-unauthorized-ttl=0s
    - --authorization-webhook-cache-authorized-ttl=0s
    - --token-auth-file=${DIR}/tokens.csv
    without: [--authorization-mode]
    files:
      hook.yaml: *hook
      tokens.csv: "admintoken,admin,1,system:masters\nechotoken,hook/echo/spec.resourceAttributes/reason,2\n"
  steps:
  - {<<: *list, headers: {Impersonate-User: hook/echo/spec.groups/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
  - {<<: *review, body: {spec: {user: hook/set/allowed/true/echo/call.count/reason, resourceAttributes: *pods}}}
  - {<<: *review, body: {spec: {user: hook/set/allowed/true/echo/call.count/reason, resourceAttributes: *pods}}}
  - {<<: *list, headers: {Authorization: Bearer echotoken, Impersonate-User: bob}}
  - {do: GET /readyz, headers: {Authorization: ""}}
- name: always-allow-has-no-anonymous
  server: {flags: [], without: [--authorization-mode]}
  steps:
  - {do: GET /readyz, headers: {Authorization: ""}}
  - {<<: *list, headers: {Authorization: Bearer alicetoken}}
- name: configuration
  server:
    <<: *from-file
    files:
      hook.yaml: *hook
      down.yaml: *down
      authz.yaml:
        <<: *config
        authorizers:
        - type: Webhook
          name: strict
          webhook:
            <<: *webhook
            failurePolicy: Deny
            connectionInfo: {type: KubeConfigFile, kubeConfigFile: "${DIR}/down.yaml"}
            matchConditions:
            - expression: "request.resourceAttributes.namespace == 'guarded'"
            - expression: "'dev' in request.groups"
        - *rbac
        - type: Webhook
          name: last
          webhook:
            <<: *webhook
            unauthorizedTTL: 1ns
            matchConditions:
            - expression: "request.user.startsWith('hook/') && request.uid == '' && request.extra.size() == 0"
            - expression: "!request.?resourceAttributes.labelSelector.requirements.orValue([]).exists(r, r.key == 'skip')"
  steps:
  - {do: GET /api/v1/namespaces/guarded/pods, headers: {Authorization: Bearer alicetoken}}
  - {<<: *list, headers: {Authorization: Bearer alicetoken}}
  - {do: GET /api, headers: {Authorization: Bearer alicetoken}}
  - {do: GET /api, headers: {Impersonate-User: bob}, show: [kind]}
  - {<<: *review, body: {spec: {user: a, groups: [dev], resourceAttributes: {<<: *pods, namespace: guarded}}}}
  - {<<: *list, headers: {Impersonate-User: hook/set/allowed/true}}
  - {do: "GET /api/v1/pods?labelSelector=skip", headers: {Impersonate-User: hook/set/allowed/true}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/slow/2}, elide: "(?<=timeout=1s).*"}
  - write: {authz.yaml: {<<: *config, authorizers: [*rbac]}}
  - {<<: *list, headers: {Impersonate-User: hook/set/allowed/true}, until: {status: 403}}
  - write: {authz.yaml: {<<: *config, authorizers: [{type: AlwaysAllow, name: alwaysallow}]}}
  - sleep: 0.5
  - {<<: *list, headers: {Authorization: Bearer alicetoken}}
- name: configuration-without-cache
  server:
    <<: *from-file
    files:
      hook.yaml: *hook
      authz.yaml: {<<: *config, authorizers: [{type: Webhook, name: a, webhook: {<<: *webhook, cacheUnauthorizedRequests: false}}]}
    error: unknown field
  steps:
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
  - {<<: *list, headers: {Impersonate-User: hook/echo/call.count/reason}}
- name: node
  server:
    flags: ["--authorization-mode=Node,RBAC", "--token-auth-file=${DIR}/tokens.csv"]
    without: [--authorization-mode]
    files: {tokens.csv: "admintoken,admin,1,system:masters\nnodetoken,system:node:a,2,system:nodes\n"}
  steps:
  - do: POST /api/v1/persistentvolumes
    body:
      metadata: {name: disk}
      spec:
        capacity: {storage: 1Gi}
        accessModes: [ReadWriteOnce]
        claimRef: {namespace: default, name: data}
        csi: {driver: a, volumeHandle: a, nodeStageSecretRef: {namespace: kube-system, name: stage}, controllerPublishSecretRef: {namespace: kube-system, name: publish}}
    show: none
  - {do: POST /api/v1/namespaces/default/pods, body: {metadata: {name: other}, spec: {nodeName: b, containers: [{name: a, image: a, envFrom: [{secretRef: {name: others}}]}]}}, show: none}
  - do: POST /api/v1/namespaces/default/pods
    body:
      metadata: {name: own}
      spec:
        nodeName: a
        serviceAccountName: app
        nodeSelector: {secretName: decoy}
        imagePullSecrets: [{name: pull}]
        containers: [{name: a, image: a, env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: a}}}]}]
        volumes: [{name: a, secret: {secretName: mounted}}, {name: b, persistentVolumeClaim: {claimName: data}}]
    show: none
  - {<<: *as-node, do: GET /api/v1/namespaces/default/secrets/mounted, until: {status: 404}}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/secrets/pull}
  - {<<: *as-node, do: "GET /api/v1/namespaces/default/configmaps?fieldSelector=metadata.name=settings"}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/secrets/others, show: [message]}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/secrets/decoy}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/secrets, show: [message]}
  - {<<: *as-node, do: DELETE /api/v1/namespaces/default/secrets/mounted}
  - {<<: *as-node, do: GET /api/v1/namespaces/kube-system/secrets/stage}
  - {<<: *as-node, do: GET /api/v1/namespaces/kube-system/secrets/publish}
  - {<<: *as-node, do: GET /api/v1/persistentvolumes/disk}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/persistentvolumeclaims/data}
  - {<<: *as-node, do: POST /api/v1/namespaces/default/serviceaccounts/app/token, body: {}}
  - {<<: *as-node, do: POST /api/v1/namespaces/default/serviceaccounts/default/token, body: {}}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/serviceaccounts/app}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/pods/own}
  - {<<: *as-node, do: GET /api/v1/namespaces/default/pods/other}
  - {<<: *as-node, do: GET /api/v1/pods}
  - {<<: *as-node, do: "GET /api/v1/pods?fieldSelector=spec.nodeName=a"}
  - {<<: *as-node, do: "GET /api/v1/pods?fieldSelector=spec.nodeName=b"}
  - {<<: *as-node, do: POST /api/v1/nodes, body: {metadata: {name: a}}}
  - {<<: *as-node, do: GET /api/v1/nodes/a}
  - {<<: *as-node, do: GET /api/v1/nodes/b}
  - {<<: *as-node, do: DELETE /api/v1/nodes/a}
  - {<<: *as-node, do: GET /apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/a}
  - {<<: *as-node, do: GET /apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/b}
  - {<<: *as-node, do: GET /apis/coordination.k8s.io/v1/namespaces/default/leases/a}
  - {<<: *as-node, do: GET /api/v1/services}
  - {<<: *as-node, do: GET /apis/apps/v1/deployments}
  - {<<: *rules, headers: *node}

- name: unknown-mode
  server: {flags: [--authorization-mode=Rbac], error: Rbac}
- name: mode-twice
  server: {flags: [--authorization-mode=RBAC], error: more than once}
- name: webhook-without-file
  server: {flags: [--authorization-mode=Webhook], error: Webhook}
- name: file-without-webhook
  server: {flags: [*hook-flag], files: {hook.yaml: *hook}, error: Webhook}
- name: configuration-and-mode
  server: {flags: ["--authorization-config=${DIR}/authz.yaml"], files: {authz.yaml: {<<: *config, authorizers: [*rbac]}}, error: authorization-config}
- name: no-authorizers
  server: {<<: *from-file, files: {authz.yaml: *config}, error: at least one authorization mode}
- name: renamed-rbac
  server: {<<: *from-file, files: {authz.yaml: {<<: *config, authorizers: [{type: RBAC, name: roles}]}}, error: roles}
- name: long-timeout
  server: {<<: *from-file, files: {hook.yaml: *hook, authz.yaml: {<<: *config, authorizers: [{type: Webhook, name: a, webhook: {<<: *webhook, timeout: 1m}}]}}, error: must be > 0s}
- name: unknown-field-in-condition
  server:
    <<: *from-file
    files: {hook.yaml: *hook, authz.yaml: {<<: *config, authorizers: [{type: Webhook, name: a, webhook: {<<: *webhook, matchConditions: [{expression: "request.username == ''"}]}}]}}
    error: undefined field 'username'
- name: missing-kubeconfig
  server: {<<: *from-file, files: {authz.yaml: {<<: *config, authorizers: [{type: Webhook, name: a, webhook: *webhook}]}}, error: hook.yaml}
