name: no-matching-node
shows: A DaemonSet whose nodeSelector matches no Node wants no pods.
compare: [DaemonSet, Pod]
steps:
  - create: DaemonSet/logs
    pod: {nodeSelector: {pool: missing}}
  - check: there is no pod
  - patch: DaemonSet/logs
    pod: {nodeSelector: {pool: null, kubernetes.io/os: linux}}
  - check: a selector that matches brings one
---
name: pod-template
shows: The pod of a DaemonSet is tied to its Node by affinity and tolerates the Node's conditions.
compare: [DaemonSet, Pod]
steps:
  - create: DaemonSet/logs
  - check: one pod is ready
    fields: {Pod: [metadata.labels, spec.affinity, spec.tolerations]}
  - delete: {pods: app=logs}
  - check: the pod is replaced
---
name: new-nodes
shows: A DaemonSet puts a pod on every Node, including those that join later.
compare: [DaemonSet, Pod]
steps:
  - create: DaemonSet/logs
  - check: one pod is ready
  - create: Node/node-a
  - create: Node/node-b
  - check: each Node has a pod
  - fate: {pods: app=logs, where: node=node-b}
    to: fail
  - check: one pod is unavailable
---
name: node-labels
shows: The pods of a DaemonSet follow the labels of Nodes.
compare: [DaemonSet, Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {pool: edge}}
  - create: Node/node-b
  - create: DaemonSet/logs
    pod: {nodeSelector: {pool: edge}}
  - check: only the labeled Node has a pod
  - patch: Node/node-b
    metadata: {labels: {pool: edge}}
  - patch: Node/node-a
    metadata: {labels: {pool: null}}
  - check: the pod has moved
---
name: taints
shows: A DaemonSet skips a tainted Node unless it tolerates the taint, but not a cordoned one.
compare: [DaemonSet, Pod]
steps:
  - create: Node/node-a
    spec: {taints: [{key: dedicated, value: db, effect: NoSchedule}]}
  - create: Node/node-b
    spec: {unschedulable: true}
  - create: DaemonSet/logs
  - create: DaemonSet/everywhere
    pod: {tolerations: [{operator: Exists}]}
  - check: only the tolerant DaemonSet uses the tainted Node
---
name: stuck-update
shows: An update replaces the pod of one Node at a time, and stops when the new pod is not ready.
compare: [DaemonSet, ControllerRevision]
steps:
  - create: Node/node-a
  - create: Node/node-b
  - create: DaemonSet/logs
  - check: three pods are ready
  - patch: DaemonSet/logs
    pod: {image: "app:2", fate: pending}
  - check: one pod is updated
  - patch: DaemonSet/logs
    pod: {image: "app:3", fate: succeed}
  - check: a corrected template replaces all of them
---
name: surge
shows: With maxSurge, the old pod of a DaemonSet stays until the new one is ready.
compare: [DaemonSet, Pod]
steps:
  - create: DaemonSet/logs
    spec: {updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}
  - check: one pod is ready
  - patch: DaemonSet/logs
    pod: {image: "app:2", fate: pending}
  - check: both pods exist
  - fate: {pods: app=logs, where: "image=app:2"}
    to: succeed
  - check: the old pod is gone
---
name: on-delete-and-rollback
shows: A DaemonSet with OnDelete keeps its pod, and a rollback renumbers the first revision.
compare: [DaemonSet, ControllerRevision, Pod]
steps:
  - create: DaemonSet/logs
    spec: {updateStrategy: {type: OnDelete}}
  - check: one pod is ready
  - patch: DaemonSet/logs
    pod: {image: "app:2"}
  - check: the pod is outdated
  - rollback: DaemonSet/logs
    to: 1
  - check: the pod is current again
---
name: misscheduled
shows: A NoSchedule taint leaves the pod of a DaemonSet in place, where it counts as misscheduled.
compare: [DaemonSet]
steps:
  - create: Node/node-a
  - create: DaemonSet/logs
  - check: two pods are ready
  - patch: Node/node-a
    spec: {taints: [{key: dedicated, effect: NoSchedule}]}
  - check: the status is as before
  - patch: DaemonSet/logs
    metadata: {labels: {changed: again}}
  - check: one pod is misscheduled
