name: ordered-start
shows: A StatefulSet creates each pod only when the one before it is ready.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
    pod: {fate: pending}
  - check: only the first pod exists
  - fate: Pod/db-0
    to: succeed
  - check: the second pod follows
  - fate: Pod/db-1
    to: fail
  - check: a crashing pod holds back the third
---
name: parallel-start
shows: With the Parallel policy, pods are created and removed without waiting for readiness.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3, podManagementPolicy: Parallel}
    pod: {fate: pending}
  - check: all three pods wait
  - fate: Pod/db-1
    to: succeed
  - patch: StatefulSet/db
    spec: {replicas: 2}
  - check: the last pod is gone although the first is not ready
---
name: order-of-scaling
shows: Pods start from the lowest ordinal and stop from the highest, one at a time.
compare: [StatefulSet]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
  - check: each pod was ready before the next was created
    history: [created, ready]
  - patch: StatefulSet/db
    subresource: scale
    spec: {replicas: 0}
  - check: they were deleted in reverse
    history: [deleted]
---
name: scale-down-blocked
shows: An ordered StatefulSet does not scale down while an earlier pod is not ready.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
  - check: three pods are ready
  - fate: Pod/db-0
    to: fail
  - check: the first pod crashes
  - patch: StatefulSet/db
    spec: {replicas: 1}
  - check: all three pods remain
  - fate: Pod/db-0
    to: succeed
  - check: its recovery lets the others go
---
name: rolling-update
shows: An update replaces pods from the highest ordinal down, each after the previous one is ready.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
  - check: three pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: all pods run the new image
    history: [deleted, created, ready]
---
name: stuck-update
shows: An update stops at a pod that is not ready, and a corrected template takes effect only once that pod is deleted.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
  - check: three pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2", fate: fail}
  - check: only the last pod is updated
  - patch: StatefulSet/db
    pod: {image: "app:3", fate: succeed}
  - check: the crashing pod is not replaced
  - delete: Pod/db-2
  - check: the update completes
---
name: partition
shows: A partition limits an update to the higher ordinals, and lowering it continues the update.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3, updateStrategy: {rollingUpdate: {partition: 2}}}
  - check: three pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: only the last pod is updated
  - patch: StatefulSet/db
    spec: {updateStrategy: {rollingUpdate: {partition: 0}}}
  - check: the others follow
---
name: rollback
shows: Each template is a ControllerRevision, and a rollback renumbers the old one.
compare: [StatefulSet, ControllerRevision, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 2}
  - check: there is one revision
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: there are two revisions
  - rollback: StatefulSet/db
    to: 1
  - check: the first template is revision 3
---
name: claims-are-retained
shows: Each pod gets its own claims, which outlast scaling down and the StatefulSet itself.
compare: [Pod, PersistentVolumeClaim]
steps:
  - create: StatefulSet/db
    spec:
      replicas: 2
      volumeClaimTemplates:
        - metadata: {name: data, labels: {tier: storage}}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
  - check: two claims are bound
    fields: {Pod: [spec.volumes.0.persistentVolumeClaim.claimName], PersistentVolumeClaim: [metadata.labels]}
  - patch: StatefulSet/db
    spec: {replicas: 1}
  - check: both claims remain after scaling down
  - delete: StatefulSet/db
  - check: both claims remain without the StatefulSet
---
name: start-ordinal
shows: ordinals.start numbers the pods, and raising it moves the range.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 2, ordinals: {start: 5}}
  - check: the pods are 5 and 6
  - patch: StatefulSet/db
    spec: {ordinals: {start: 6}}
  - check: pod 7 was ready before pod 5 was deleted
    history: [created, ready, deleted]
---
name: orphan-and-adopt
shows: A StatefulSet that is deleted with orphaning and created again adopts its pods and revisions without a restart.
compare: [StatefulSet, ControllerRevision, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 2}
  - check: two pods are ready
  - delete: StatefulSet/db
    propagation: Orphan
  - check: the pods and the revision have no owner
  - create: StatefulSet/db
    spec: {replicas: 2}
  - check: they are adopted
---
name: on-delete
shows: With OnDelete, only deleted pods are updated, and the update ends with the last of them.
compare: [StatefulSet, ControllerRevision, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 2, updateStrategy: {type: OnDelete}}
  - check: two pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: no pod is updated
  - delete: Pod/db-0
  - delete: Pod/db-1
  - check: both are updated
---
name: deleted-below-partition
shows: A pod below the partition returns with the old template.
compare: [StatefulSet, Pod]
fields: {Pod: [metadata.labels, spec.hostname, spec.subdomain]}
steps:
  - create: StatefulSet/db
    spec: {replicas: 3, serviceName: db, updateStrategy: {rollingUpdate: {partition: 2}}}
  - check: three pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: the last is updated
  - delete: Pod/db-0
  - check: the first has the old image
---
name: claims-are-deleted
shows: The retention policy deletes claims after scaling down and with the StatefulSet.
compare: [Pod, PersistentVolumeClaim]
steps:
  - create: StatefulSet/db
    spec:
      replicas: 2
      persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
      volumeClaimTemplates:
        - metadata: {name: data}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  - check: two claims are bound
    takes: 4
  - delete: Pod/db-1
  - check: a deleted pod keeps its claim
  - patch: StatefulSet/db
    spec: {replicas: 1}
  - check: one claim remains
  - delete: StatefulSet/db
  - check: none remains
---
name: history-limit
shows: Unused ControllerRevisions beyond revisionHistoryLimit are deleted.
compare: [ControllerRevision]
steps:
  - create: StatefulSet/db
    spec: {revisionHistoryLimit: 1}
  - check: there is one revision
  - patch: StatefulSet/db
    pod: {image: "app:2"}
  - check: there are two
  - patch: StatefulSet/db
    pod: {image: "app:3"}
  - check: the first is gone
---
name: min-ready-seconds
shows: The next pod waits until the one before it is available.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 2, minReadySeconds: 500}
  - check: only the first pod exists
---
name: parallel-update
shows: With Parallel, an update still replaces one pod at a time, and a corrected template replaces a stuck pod.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3, podManagementPolicy: Parallel}
  - check: three pods are ready
  - patch: StatefulSet/db
    pod: {image: "app:2", fate: pending}
  - check: the last pod is stuck
  - patch: StatefulSet/db
    pod: {image: "app:3", fate: succeed}
  - check: all are updated
---
name: recreate
shows: With Recreate, all old pods are gone before the first new one starts, and a condition shows the progress.
compare: [StatefulSet, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3, updateStrategy: {type: Recreate}}
  - check: three pods are ready, without a condition
  - patch: Pod/db-1
    metadata: {finalizers: [example.com/hold]}
  - patch: StatefulSet/db
    pod: {image: "app:2", fate: pending}
  - check: an old pod holds back the new ones
  - patch: Pod/db-1
    metadata: {finalizers: null}
  - check: the first new pod waits
  - patch: StatefulSet/db
    pod: {image: "app:3", fate: succeed}
  - check: a corrected template replaces the stuck pod
  - patch: StatefulSet/db
    spec: {replicas: 4}
  - check: scaling leaves the condition alone
