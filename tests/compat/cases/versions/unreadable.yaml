cases:
- name: reads
  about: one object that cannot be converted keeps the watch cache of its version from being filled
  steps:
  - &crd
    do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: "mugs.${ID}.example.com"}
      spec:
        group: ${ID}.example.com
        scope: Namespaced
        names: {plural: mugs, kind: Mug}
        versions:
        - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
        - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
    show: none
  - &a
    do: POST /apis/${ID}.example.com/v1/namespaces/default/mugs
    body: {apiVersion: "${ID}.example.com/v1", kind: Mug, metadata: {name: a}}
    show: none
  - &b
    do: POST /apis/${ID}.example.com/v1/namespaces/default/mugs
    body: {apiVersion: "${ID}.example.com/v1", kind: Mug, metadata: {name: b, finalizers: [example.com/keep]}}
    save: {rv: metadata.resourceVersion}
    show: none
  - &fail-b
    do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/mugs.${ID}.example.com
    type: application/merge-patch+json
    body:
      spec:
        conversion:
          strategy: Webhook
          webhook:
            conversionReviewVersions: [v1]
            clientConfig: {url: "${WEBHOOK}/convert/only/b/fail/broken", caBundle: "${CA_BUNDLE}"}
    show: none
  - &broken
    do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    until: {status: 500}
  - sleep: 2  # Until its first attempt has failed, the cache reports no cause.
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs/a
    show: [apiVersion]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs/b?resourceVersion=0
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=0
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=${rv}
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=${rv}&resourceVersionMatch=Exact
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=5&labelSelector=x
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?fieldSelector=metadata.name%3Da
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?watch=1&timeoutSeconds=1
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/kube-system/mugs
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs
    show: [items.0.metadata.name, items.1.metadata.name]
- name: pages
  about: a page without selectors is read from etcd
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=1
    show: [items.0.metadata.name, items.1.metadata.name]
    save: {next: metadata.continue}
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=1&continue=${next}
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?continue=${next}
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=1&resourceVersion=0
    show: [items.0.metadata.name, items.1.metadata.name]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=5&resourceVersion=${rv}
- name: several-objects
  about: a list reports each unreadable object
  steps:
  - *crd
  - *a
  - *b
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/mugs.${ID}.example.com
    type: application/merge-patch+json
    body:
      spec:
        conversion:
          strategy: Webhook
          webhook:
            conversionReviewVersions: [v1]
            clientConfig: {url: "${WEBHOOK}/convert/fail/broken", caBundle: "${CA_BUNDLE}"}
    show: none
  - *broken
  - sleep: 2
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=5
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
    omit: [retryAfterSeconds]
- name: writes
  about: each verb reports an unreadable object in its own way
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: PATCH /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    type: application/merge-patch+json
    body: {metadata: {labels: {a: b}}}
  - do: PUT /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    body: {apiVersion: "${ID}.example.com/v2", kind: Mug, metadata: {name: b, resourceVersion: "${rv}"}}
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs?labelSelector=x
    omit: [retryAfterSeconds]
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs
    show: [items.0.metadata.name, items.1.metadata.name]
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/a
- name: recovery
  about: lists succeed again once the object can be converted, but old watches cannot resume
  steps:
  - *crd
  - *a
  - *b
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/mugs.${ID}.example.com
    type: application/merge-patch+json
    body:
      spec:
        conversion:
          strategy: Webhook
          webhook:
            conversionReviewVersions: [v1]
            clientConfig: {url: "${WEBHOOK}/convert/only/b/when/metadata.finalizers.0/example.com~1keep/fail/broken", caBundle: "${CA_BUNDLE}"}
    show: none
  - *broken
  - sleep: 2
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
    omit: [retryAfterSeconds]
  - do: PATCH /apis/${ID}.example.com/v1/namespaces/default/mugs/b
    type: application/merge-patch+json
    body: {metadata: {finalizers: null}}
    show: none
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
    until: {status: 200}
    show: [items.0.metadata.name, items.1.metadata.name]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?watch=1&timeoutSeconds=1&resourceVersion=${rv}
    show: [type, object.code]
- name: stalled-cache
  about: a cache that cannot convert a write keeps its state, and consistent lists are read from etcd
  steps:
  - *crd
  - *a
  - *fail-b
  - sleep: 2
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=0
    until: {status: 200}
    show: [items.0.metadata.name, items.1.metadata.name]
  - *b
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=0
    show: [items.0.metadata.name, items.1.metadata.name]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?resourceVersion=${rv}
    show: [reason]
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=1
    show: [items.0.metadata.name, items.1.metadata.name]
    save: {next: metadata.continue}
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs?limit=1&continue=${next}
    show: [reason]
- name: unsafe-deletion
  about: from 1.37 on, the option removes an unreadable object in spite of its finalizer
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    body: {ignoreStoreReadErrorWithClusterBreakingPotential: true, dryRun: [All]}
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    body: {ignoreStoreReadErrorWithClusterBreakingPotential: false}
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    body: &unsafe {ignoreStoreReadErrorWithClusterBreakingPotential: true}
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs
    show: [items.0.metadata.name, items.1.metadata.name]
- name: unsafe-deletion-recovers
  about: watchers of a readable version see the deletion, and the other version recovers
  since: "1.37"
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs
    save: {listed: metadata.resourceVersion}
    show: none
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b?ignoreStoreReadErrorWithClusterBreakingPotential=true
  - watch: /apis/${ID}.example.com/v1/namespaces/default/mugs?watch=1&resourceVersion=${listed}
    events: 1
  - do: GET /apis/${ID}.example.com/v2/namespaces/default/mugs
    until: {status: 200}
    show: [items.0.metadata.name, items.1.metadata.name]
- name: unsafe-deletion-rejected
  about: the option is only for one unreadable object, and excludes most others
  since: "1.37"
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/a
    body: *unsafe
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/default/mugs/b
    body: *unsafe
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/missing
    body: *unsafe
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs
    body: *unsafe
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    body: {ignoreStoreReadErrorWithClusterBreakingPotential: true, gracePeriodSeconds: 0, preconditions: {}}
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b?ignoreStoreReadErrorWithClusterBreakingPotential=true&propagationPolicy=Orphan&orphanDependents=false
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/mugs.${ID}.example.com
    body: *unsafe
  - do: DELETE /api/v1/namespaces/${ID}
    body: *unsafe
  - do: DELETE /apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/${ID}
    body: *unsafe
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs
    show: [items.0.metadata.name, items.1.metadata.name]
- name: unsafe-eviction
  about: an eviction rejects the option, whatever the feature gate says
  steps:
  - do: POST /api/v1/namespaces/default/pods/${ID}/eviction
    body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: "${ID}"}, deleteOptions: *unsafe}
- name: unsafe-deletion-permission
  about: the option needs a verb of its own
  since: "1.37"
  steps:
  - *crd
  - *a
  - *b
  - *fail-b
  - *broken
  - sleep: 2
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/default/roles
    body:
      metadata: {name: "${ID}"}
      rules: [{apiGroups: ["${ID}.example.com"], resources: [mugs], verbs: [get, delete]}]
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings
    body:
      metadata: {name: "${ID}"}
      roleRef: {kind: Role, name: "${ID}"}
      subjects: [{kind: User, name: "${ID}"}]
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/mugs/b
    headers: {Impersonate-User: "${ID}"}
    until: {status: 200}
    show: none
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    headers: {Impersonate-User: "${ID}"}
    body: *unsafe
  - do: PATCH /apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/${ID}
    type: application/json-patch+json
    body: [{op: add, path: /rules/0/verbs/-, value: unsafe-delete-ignore-read-errors}]
    show: none
  - do: DELETE /apis/${ID}.example.com/v2/namespaces/default/mugs/b
    headers: {Impersonate-User: "${ID}"}
    body: *unsafe
    until: {status: 200}
