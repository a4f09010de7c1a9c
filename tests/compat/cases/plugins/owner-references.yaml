cases:
- name: create
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/roles
    body: {metadata: {name: r}, rules: [{apiGroups: [''], resources: [configmaps], verbs: [create, list]}]}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/rolebindings
    body: {metadata: {name: r}, roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: alice}]}
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps
    headers: {Authorization: Bearer alicetoken}
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: o}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}'}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: false}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: example.com/v1, kind: Widget, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: example.com/v1, kind: Widget, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: apps/v9, kind: Deployment, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: configmap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: b, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: '', uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code]
- name: finalizers
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/roles
    body: {metadata: {name: r}, rules: [{apiGroups: [''], resources: [configmaps], verbs: [create, list]}, {apiGroups: [''], resources: [configmaps/finalizers], verbs: [update], resourceNames: [o]}, {apiGroups: [''], resources: [nodes/finalizers], verbs: [update]}, {apiGroups: [apps], resources: [deployments/finalizers], verbs: [patch]}]}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/rolebindings
    body: {metadata: {name: r}, roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: alice}]}
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps
    headers: {Authorization: Bearer alicetoken}
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: o}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: other, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: Node, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: POST /api/v1/namespaces/n${ID}/configmaps?dryRun=All
    body: {metadata: {name: a, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
- name: update-without-delete
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/roles
    body: {metadata: {name: r}, rules: [{apiGroups: [''], resources: [configmaps], verbs: [create, list, patch]}]}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/rolebindings
    body: {metadata: {name: r}, roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: alice}]}
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps
    headers: {Authorization: Bearer alicetoken}
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: o}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: false}]}}
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {data: {a: b}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}'}]}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: []}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
- name: update-with-delete
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/roles
    body: {metadata: {name: r}, rules: [{apiGroups: [''], resources: [configmaps], verbs: [list, patch, delete]}]}
    show: none
  - do: POST /apis/rbac.authorization.k8s.io/v1/namespaces/n${ID}/rolebindings
    body: {metadata: {name: r}, roleRef: {kind: Role, name: r}, subjects: [{kind: User, name: alice}]}
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps
    headers: {Authorization: Bearer alicetoken}
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: o}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true, controller: true}]}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: false}]}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
  - do: PATCH /api/v1/namespaces/n${ID}/configmaps/a
    body: {metadata: {ownerReferences: []}}
    type: application/merge-patch+json
    headers: {Authorization: Bearer alicetoken}
    show: [code, message, reason, details]
- name: garbage-collector
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: o}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: a, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: [code, message, reason, details]
  - do: DELETE /api/v1/namespaces/n${ID}/configmaps/o?propagationPolicy=Orphan
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps/o
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n${ID}/configmaps/a
    show: [metadata.ownerReferences]
