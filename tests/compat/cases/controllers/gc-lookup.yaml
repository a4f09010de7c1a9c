# How the garbage collector finds an owner.
# The real controller learns of a new CRD within 30 seconds. A canary with a missing owner shows when it has.
cases:
- name: built-in-owner
  about: a dependent outlives an owner whose kind or apiVersion is not served; a kind in lower case is served
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apps/v1/namespaces/n-${ID}/deployments
    body: {spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}, metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: no-group, ownerReferences: [{apiVersion: v1, kind: Deployment, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: old-version, ownerReferences: [{apiVersion: extensions/v1beta1, kind: Deployment, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: no-version, ownerReferences: [{apiVersion: apps, kind: Deployment, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: plural, ownerReferences: [{apiVersion: apps/v1, kind: deployments, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: upper-case, ownerReferences: [{apiVersion: apps/v1, kind: DEPLOYMENT, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: lower-case, ownerReferences: [{apiVersion: apps/v1, kind: deployment, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/lower-case
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: DELETE /apis/apps/v1/namespaces/n-${ID}/deployments/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/lower-case
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/no-group
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/old-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/no-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/plural
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/upper-case
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: custom-owner
  about: a custom resource is found through each served version, and through no other
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}, {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}, {name: v1alpha1, served: false, storage: false, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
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
    body: {metadata: {name: plural, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Trees, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: no-group, ownerReferences: [{apiVersion: v1, kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: no-version, ownerReferences: [{apiVersion: '${ID}.example.com', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: unknown-version, ownerReferences: [{apiVersion: '${ID}.example.com/v2', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: unserved-version, ownerReferences: [{apiVersion: '${ID}.example.com/v1alpha1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: lower-case, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: other-version, ownerReferences: [{apiVersion: '${ID}.example.com/v1beta1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/lower-case
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/other-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/lower-case
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/other-version
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/plural
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/no-group
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/no-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/unknown-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/unserved-version
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: removed-version
  about: a dependent outlives its owner if the version in its reference was removed from the CRD
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}, {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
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
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: '${ID}.example.com/v1beta1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: '${ID}.example.com/v1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    type: application/merge-patch+json
    body: {spec: {versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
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
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/n-${ID}/trees/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: deleted-crd
  about: the deletion of a CRD collects only the dependents whose references led to its objects
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {spec: {group: '${ID}.example.com', scope: Namespaced, names: {plural: trees, kind: Tree}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}, {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}]}, metadata: {name: 'trees.${ID}.example.com'}}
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
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: '${ID}.example.com/v2', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: other-version, ownerReferences: [{apiVersion: '${ID}.example.com/v1beta1', kind: Tree, name: own, uid: '${uid}'}]}}
    show: none
  - sleep: 1
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/trees.${ID}.example.com
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/other-version
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: list-kind
  about: the kind of a list is known but has no objects, so the dependent goes while its owner exists
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMapList, name: own, uid: '${uid}'}]}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404}
    show: none
- name: unknown-beside-deleted-owner
  about: one owner that cannot be looked up keeps all references as they are
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: other}}
    show: none
    save: {other: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}, {apiVersion: v1, kind: ConfigMaps, name: other, uid: '${other}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: unknown-blocks-foreground
  about: a blocking reference counts by its UID, so the owner waits for a dependent that is never collected
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMaps, name: own, uid: '${uid}', blockOwnerDeletion: true}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own?propagationPolicy=Foreground
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/own
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/dep
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/own
    until: {status: 404}
    show: none
- name: unknown-is-orphaned
  about: orphaning removes a reference by its UID
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMaps, name: own, uid: '${uid}'}]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own?propagationPolicy=Orphan
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/own
    until: {status: 404}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: corrected-reference
  about: a dependent is collected once its reference is corrected
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: ConfigMaps, name: own, uid: '${uid}'}]}}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}/configmaps/own
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: PATCH /api/v1/namespaces/n-${ID}/configmaps/dep
    type: application/merge-patch+json
    body: {metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}]}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404, seconds: 60}
    show: none
- name: uid-of-an-owner-elsewhere
  about: references from another namespace with a wrong kind do not affect the owner's own dependents
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'o-${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: own}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: own, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/o-${ID}/secrets
    body: {metadata: {name: kept, ownerReferences: [{apiVersion: test/v1, kind: Phantom, name: ghost, uid: 'ghost-${ID}'}, {apiVersion: v1, kind: Pod, name: ghost, uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/o-${ID}/secrets
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: Pod, name: ghost, uid: '${uid}'}]}}
    show: none
  - do: GET /api/v1/namespaces/o-${ID}/secrets/dep
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/o-${ID}/secrets/kept
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
- name: persistent-volume
  about: of three dependents of cluster-scoped owners, only that of a missing one is collected
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n-${ID}'}}
    show: none
  - do: POST /api/v1/persistentvolumes
    body: {spec: {hostPath: {path: /a}, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]}, metadata: {name: 'v-${ID}'}}
    show: none
    save: {uid: metadata.uid}
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: right, ownerReferences: [{apiVersion: v1, kind: PersistentVolume, name: 'v-${ID}', uid: '${uid}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: unknown, ownerReferences: [{apiVersion: test/v1, kind: Phantom, name: ghost, uid: 'phantom-${ID}'}]}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: dep, ownerReferences: [{apiVersion: v1, kind: PersistentVolume, name: ghost, uid: 'ghost-${ID}'}]}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/dep
    until: {status: 404}
    show: none
  - sleep: 1
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/right
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/unknown
    show: [metadata.ownerReferences, metadata.finalizers, metadata.deletionGracePeriodSeconds]
  - do: DELETE /api/v1/persistentvolumes/v-${ID}
    show: none
