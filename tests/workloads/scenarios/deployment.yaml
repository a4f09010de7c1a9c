name: rolling-update
shows: A new template replaces every pod, and the old ReplicaSet stays at zero replicas.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - apply: Deployment/web
    spec: {replicas: 3}
  - check: the first revision is ready
  - apply: Deployment/web
    spec: {replicas: 3}
    pod: {image: "app:2"}
  - check: the second revision has replaced it
  - patch: Deployment/web
    pod: {annotations: {kubectl.kubernetes.io/restartedAt: "2025-01-01T00:00:00Z"}}
  - check: a restart is a third revision
    fields: {ReplicaSet: [metadata.labels, spec.selector], Pod: [metadata.labels]}
---
name: stuck-at-default-limits
shows: With the default 25%, a rollout whose pods never start rounds the surge up and the unavailable pods down.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 6}
  - check: six pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: pending}
  - check: five old pods serve and three new ones wait
  - fate: {pods: app=web, where: "image=app:2", count: 1}
    to: succeed
  - check: one ready pod moves the rollout one step
---
name: unavailable-only
shows: With maxSurge 0, old pods go first, and no more of them than maxUnavailable allows.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 5, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}}
  - check: five pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: fail}
  - check: three old pods serve and two new ones crash
  - patch: Deployment/web
    pod: {image: "app:3", fate: succeed}
  - check: a third revision replaces both
---
name: scale-during-rollout
shows: Scaling in the middle of a stuck rollout divides the new replicas between both ReplicaSets.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 6, strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 1}}}
  - check: six pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: pending}
  - check: five old pods serve and three new ones wait
  - patch: Deployment/web
    spec: {replicas: 14}
  - check: both ReplicaSets have doubled
---
name: rollback
shows: Rolling back a stuck rollout reuses the old ReplicaSet under a new revision and keeps its pods.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2}
  - check: two pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: fail}
  - check: one new pod crashes
  - rollback: Deployment/web
    to: 1
  - check: the first ReplicaSet is revision 3
    fields: {ReplicaSet: [metadata.annotations]}
---
name: recreate
shows: The Recreate strategy deletes every old pod before it creates a new one.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2, strategy: {type: Recreate}}
  - check: two pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: pending}
  - check: only new pods exist and the Deployment is unavailable
    history: [created, deleted]
  - fate: {pods: app=web, count: 2}
    to: succeed
  - check: the new pods are ready
---
name: history-limit
shows: Old ReplicaSets beyond revisionHistoryLimit are deleted, oldest first.
compare: [Deployment, ReplicaSet]
steps:
  - create: Deployment/web
    spec: {revisionHistoryLimit: 1}
  - check: there is one revision
  - patch: Deployment/web
    pod: {image: "app:2"}
  - check: there are two revisions
  - patch: Deployment/web
    pod: {image: "app:3"}
  - check: the first revision is gone
  - patch: Deployment/web
    spec: {revisionHistoryLimit: 0}
  - check: only the current revision remains
---
name: progress-deadline
shows: A rollout that makes no progress exceeds progressDeadlineSeconds, and recovers when its pods start.
compare: [Deployment, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2, progressDeadlineSeconds: 2}
    pod: {fate: pending}
  - check: the deadline is exceeded
    takes: 4
  - fate: {pods: app=web, count: 2}
    to: succeed
  - check: the rollout is complete
---
name: crash-before-deadline
shows: Crashing pods leave a Deployment progressing until its deadline, which is ten minutes by default.
compare: [Deployment, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2}
    pod: {fate: fail}
  - check: the Deployment is unavailable but still progressing
  - patch: Deployment/web
    spec: {progressDeadlineSeconds: 1}
  - check: a shorter deadline is exceeded
    takes: 2
---
name: crash-after-rollout
shows: A finished rollout stays finished when pods crash, and Available follows maxUnavailable.
compare: [Deployment, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 4}
  - check: four pods are ready
  - fate: {pods: app=web, where: ready, count: 1}
    to: fail
  - check: one crash is tolerated
  - fate: {pods: app=web, where: ready, count: 1}
    to: fail
  - check: two crashes make the Deployment unavailable
---
name: min-ready-seconds
shows: A ready pod counts as available only after minReadySeconds.
compare: [Deployment, ReplicaSet]
steps:
  - create: Deployment/slow
    spec: {replicas: 2, minReadySeconds: 500}
  - create: Deployment/quick
    spec: {replicas: 2, minReadySeconds: 2}
  - check: only the Deployment with the short delay is available
    takes: 4
---
name: quota-limits-replicas
shows: A Deployment whose pods exceed a quota reports ReplicaFailure until it fits.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: ResourceQuota/pods
    spec: {hard: {pods: "2"}}
  - check: the quota is in force
    compare: [ResourceQuota]
  - create: Deployment/web
    spec: {replicas: 4}
  - check: two pods exist and the others are refused
    events: [FailedCreate]
  - patch: Deployment/web
    spec: {replicas: 2}
  - check: the failure is cleared
---
name: pause-and-resume
shows: A paused Deployment scales but does not roll out until it is resumed.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2}
  - check: two pods are ready
  - patch: Deployment/web
    spec: {paused: true, replicas: 3}
    pod: {image: "app:2"}
  - check: three old pods run
  - patch: Deployment/web
    spec: {paused: false}
  - check: three new pods run
---
name: created-paused
shows: A Deployment that is paused from the start has no ReplicaSet.
compare: [Deployment, ReplicaSet]
steps:
  - create: Deployment/web
    spec: {replicas: 2, paused: true}
  - check: there is no ReplicaSet
---
name: zero-replicas
shows: A Deployment without replicas is available, and a new template still makes a revision.
compare: [Deployment, ReplicaSet]
fields: {ReplicaSet: [metadata.annotations]}
steps:
  - create: Deployment/web
    metadata: {annotations: {kubernetes.io/change-cause: first}}
    spec: {replicas: 0}
  - check: the ReplicaSet is empty
  - patch: Deployment/web
    metadata: {annotations: {kubernetes.io/change-cause: second}}
    pod: {image: "app:2"}
  - check: there are two empty ReplicaSets
  - patch: Deployment/web
    spec: {replicas: 2}
  - check: the second has two pods
    events: [ScalingReplicaSet, SuccessfulCreate, Scheduled]
---
name: shrink-during-rollout
shows: Scaling down in the middle of a stuck rollout shrinks both ReplicaSets.
compare: [Deployment, ReplicaSet]
steps:
  - create: Deployment/web
    spec: {replicas: 10, strategy: {rollingUpdate: {maxSurge: 3, maxUnavailable: 2}}}
  - check: ten pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: pending}
  - check: the rollout is stuck
  - patch: Deployment/web
    spec: {replicas: 4}
  - check: both have shrunk
  - patch: Deployment/web
    spec: {replicas: 0}
  - check: both are empty
---
name: rollover
shows: A third template replaces the stuck second one before it touches healthy pods.
compare: [Deployment, ReplicaSet]
steps:
  - create: Deployment/web
    spec: {replicas: 4}
  - check: four pods are ready
  - patch: Deployment/web
    pod: {image: "app:2", fate: pending}
  - check: the rollout is stuck
  - patch: Deployment/web
    pod: {image: "app:3"}
  - check: the third revision has taken the place of the second
---
name: orphan-and-adopt
shows: A recreated Deployment adopts the ReplicaSet that its predecessor left behind.
compare: [Deployment, ReplicaSet, Pod]
steps:
  - create: Deployment/web
    spec: {replicas: 2}
  - check: two pods are ready
  - delete: Deployment/web
    propagation: Orphan
  - check: the ReplicaSet has no owner
  - create: Deployment/web
    spec: {replicas: 3}
  - check: it is adopted and scaled
  - delete: Deployment/web
    propagation: Foreground
  - check: everything is gone
---
name: rollout-under-quota
shows: Without surge, a rollout completes within a quota that has no room to spare.
compare: [Deployment, Pod, ResourceQuota]
steps:
  - create: ResourceQuota/pods
    spec: {hard: {pods: "2"}}
  - check: the quota is in force
  - create: Deployment/web
    spec: {replicas: 2, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}
  - check: two pods are ready
  - patch: Deployment/web
    pod: {image: "app:2"}
  - check: both are replaced
    takes: 6
