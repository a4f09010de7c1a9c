name: replace-deleted-pod
shows: A ReplicaSet replaces a deleted pod and leaves the others alone.
compare: [ReplicaSet, Pod]
steps:
  - create: ReplicaSet/web
    spec: {replicas: 3}
  - check: three pods are ready
  - delete: {pods: app=web, count: 1}
  - check: one pod is new
  - patch: ReplicaSet/web
    pod: {image: "app:2"}
  - delete: {pods: app=web, count: 1}
  - check: a new template affects only the replacement
---
name: adopt
shows: A ReplicaSet adopts a matching pod that has no controller, and counts it as not fully labeled.
compare: [ReplicaSet, Pod]
steps:
  - create: Pod/stray
    pod: {image: "app:0", labels: {app: web}}
  - check: the pod is ready
  - create: ReplicaSet/web
    spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {tier: front}}}}
  - check: the pod is adopted and one more is created
  - delete: ReplicaSet/web
  - check: both pods go with the ReplicaSet
---
name: release
shows: A pod whose labels no longer match is released and replaced.
compare: [ReplicaSet, Pod]
steps:
  - create: ReplicaSet/web
    spec: {replicas: 2}
  - check: two pods are ready
  - patch: {pods: app=web, count: 1}
    pod: {labels: {app: quarantine}}
  - check: the pod has no owner and a third one runs
  - delete: ReplicaSet/web
  - check: the released pod outlives the ReplicaSet
---
name: terminating-pod
shows: A pod that a finalizer holds is replaced at once and no longer counted.
compare: [ReplicaSet, Pod]
steps:
  - create: ReplicaSet/web
    pod: {finalizers: [example.com/hold]}
  - check: one pod is ready
  - patch: ReplicaSet/web
    pod: {finalizers: null}
  - delete: {pods: app=web}
  - check: a second pod runs beside the stopped one
  - patch: {pods: app=web, where: deleting}
    metadata: {finalizers: null}
  - check: the stopped pod is gone
---
name: controller-adopt-and-release
shows: A ReplicationController adopts a matching pod and releases it when its labels change.
compare: [ReplicationController, Pod]
steps:
  - create: Pod/stray
    pod: {labels: {app: web}}
  - check: the pod is ready
  - create: ReplicationController/web
  - check: the pod is adopted
  - patch: Pod/stray
    pod: {labels: {app: other}}
  - check: the pod is released and replaced
---
name: scale-down-order
shows: A ReplicaSet deletes unready pods first, and then those with the lowest deletion cost.
compare: [ReplicaSet, Pod]
fields: {Pod: [metadata.annotations]}
steps:
  - create: ReplicaSet/web
    spec: {replicas: 3}
  - check: three pods are ready
  - fate: {pods: app=web, count: 1}
    to: fail
  - check: one crashes
  - patch: {pods: app=web, where: ready, count: 1}
    pod: {annotations: {controller.kubernetes.io/pod-deletion-cost: "100"}}
  - patch: ReplicaSet/web
    spec: {replicas: 1}
  - check: the expensive pod remains
