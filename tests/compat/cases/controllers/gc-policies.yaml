# Deletion policies, and collection across kinds and changes to CRDs.
# The real controller learns of a new CRD within 30 seconds. A canary with a missing owner shows when it has.
cases:
- name: pods-of-a-deleted-controller
  about: only the pod without another owner is collected
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: other}}
    show: none
    save: {other: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: shared, ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}, {apiVersion: v1, kind: ReplicationController, name: other, uid: '${other}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: free}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/replicationcontrollers/own?orphanDependents=false
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/dep
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/shared
    until: {path: metadata.ownerReferences.0.name, equals: other}
    show: [metadata.ownerReferences, metadata.finalizers]
  - do: GET /api/v1/namespaces/n-${ID}/pods/free
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: controller-orphans-by-default
  about: a ReplicationController that is deleted without options leaves its pods
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: orphan-finalizer
  about: the finalizer orphan decides if the request does not
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own, finalizers: [orphan]}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: request-overrides-orphan-finalizer
  about: orphanDependents=false wins over the finalizer orphan
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own, finalizers: [orphan]}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /api/v1/namespaces/n-${ID}/replicationcontrollers/own?orphanDependents=false
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/dep
    until: {status: 404}
    show: none
- name: block-is-off-by-default
  about: foreground deletion does not wait for a dependent without blockOwnerDeletion
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/replicationcontrollers
    body: {spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: dep, finalizers: [example.com/hold], ownerReferences: [{apiVersion: v1, kind: ReplicationController, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /api/v1/namespaces/n-${ID}/replicationcontrollers/own?propagationPolicy=Foreground
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/replicationcontrollers/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/dep
    until: {path: metadata.deletionGracePeriodSeconds, equals: 0}
    show: [metadata.ownerReferences, metadata.finalizers]
  - do: PATCH /api/v1/namespaces/n-${ID}/pods/dep
    type: application/merge-patch+json
    body: {metadata: {finalizers: null}}
    show: none
- name: foreground-twice
  about: foregroundDeletion is removed again after a second deletion
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body: {spec: {containers: [{name: a, image: a}]}, metadata: {name: own, finalizers: [example.com/hold]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/pods/own?propagationPolicy=Foreground
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/own
    until: {path: metadata.finalizers, equals: [example.com/hold]}
    show: [metadata.ownerReferences, metadata.finalizers]
  - do: DELETE /api/v1/namespaces/n-${ID}/pods/own?propagationPolicy=Foreground
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/own
    until: {path: metadata.finalizers, equals: [example.com/hold]}
    show: [metadata.ownerReferences, metadata.finalizers]
  - do: PATCH /api/v1/namespaces/n-${ID}/pods/own
    type: application/merge-patch+json
    body: {metadata: {finalizers: null}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/pods/own
    until: {status: 404}
    show: none
- name: mixed-kinds-foreground
  about: a custom resource and a ConfigMap can each wait for the other kind
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
    show: none
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: canary, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: ghost, uid: 'ghost1-${ID}'}]}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/canary
    until: {status: 404, seconds: 90}
    show: none
  - sleep: 1
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Tree, name: own, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: none
  - sleep: 1
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/own?propagationPolicy=Foreground
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: none
  - sleep: 1
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own?propagationPolicy=Foreground
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/own
    until: {status: 404}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/dep
    show: none
- name: crd-deleted-twice
  about: the deletion of a CRD also cascades after the CRD was created again
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
    show: none
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: canary, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: ghost, uid: 'ghost1-${ID}'}]}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/canary
    until: {status: 404, seconds: 90}
    show: none
  - sleep: 1
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    show: none
  - do: GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404, seconds: 60}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
    show: none
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: canary, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: ghost, uid: 'ghost1-${ID}'}]}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/canary
    until: {status: 404, seconds: 90}
    show: none
  - sleep: 1
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1', kind: Tree, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    show: none
  - do: GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404, seconds: 60}
    show: none
- name: broken-conversion
  about: a CRD whose objects cannot be listed does not stop the collection of other kinds
  alone: true
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
    show: none
  - do: POST /apis/${ID}.example.com/v1beta1/namespaces/n-${ID}/trees
    body: {apiVersion: '${ID}.example.com/v1beta1', kind: Tree, metadata: {name: stuck}}
    show: none
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    type: application/merge-patch+json
    body: {spec: {versions: [{name: v1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}, {name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}], conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {url: 'https://127.0.0.1:1/'}}}}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/stuck
    until: {status: 500}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: nests, kind: Nest}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'nests.${ID}.example.com'}}
    show: none
  - do: POST /apis/${ID}.example.com/v1/namespaces/n-${ID}/nests
    body: {apiVersion: '${ID}.example.com/v1', kind: Nest, metadata: {name: canary, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: ghost, uid: 'ghost2-${ID}'}]}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/namespaces/n-${ID}/nests/canary
    until: {status: 404, seconds: 90}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404}
    show: none
  - do: DELETE /apis/${ID}.example.com/v1beta1/namespaces/n-${ID}/trees/stuck
    show: none
