name: min-available
shows: A budget allows evictions down to minAvailable and refuses the next.
compare: [PodDisruptionBudget, Pod]
steps:
  - create: Pod/a
    pod: {labels: {app: web}}
  - create: Pod/b
    pod: {labels: {app: web}}
  - create: PodDisruptionBudget/web
    spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
  - check: one disruption is allowed
  - evict: Pod/a
  - check: no disruption is allowed
  - evict: Pod/b
    refused: 429
  - delete: Pod/b
  - check: deletion ignores the budget
---
name: max-unavailable
shows: A budget is used up until the replacement of an evicted pod is ready.
compare: [PodDisruptionBudget, Pod]
steps:
  - create: ReplicaSet/web
    spec: {replicas: 3}
  - create: PodDisruptionBudget/web
    spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
  - check: one disruption is allowed
  - patch: ReplicaSet/web
    pod: {fate: pending}
  - check: the ReplicaSet has seen its new template
    compare: [ReplicaSet, Pod]
  - evict: {pods: app=web, count: 1}
  - check: the replacement is pending
  - evict: {pods: app=web, where: ready, count: 1}
    refused: 429
  - fate: {pods: app=web, where: phase=Pending}
    to: succeed
  - check: one disruption is allowed again
---
name: expected-pods
shows: A budget expects the owner's replicas, even those that do not exist yet.
compare: [PodDisruptionBudget, Pod]
steps:
  - create: StatefulSet/db
    spec: {replicas: 3}
    pod: {fate: pending}
  - create: PodDisruptionBudget/db
    spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}}
  - fate: {pods: app=db}
    to: succeed
  - check: three pods are expected and one is healthy
  - evict: Pod/db-0
    refused: 429
---
name: disruption-target
shows: An evicted pod gets the DisruptionTarget condition and stops, while a finalizer holds it.
compare: [Pod]
fields: {Pod: [conditions]}
steps:
  - create: Pod/web
    pod: {finalizers: [example.com/hold]}
  - check: the pod is ready
  - evict: Pod/web
  - check: the pod has stopped
finally:
  - patch: Pod/web
    metadata: {finalizers: null}
---
name: drain
shows: Draining a Node moves pods to another Node, as fast as their budget allows.
compare: [PodDisruptionBudget, Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {pool: web}}
  - create: Deployment/web
    spec: {replicas: 2}
    pod: {nodeSelector: {pool: web}}
  - create: PodDisruptionBudget/web
    spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
  - check: both pods are on the first Node
  - patch: Node/node-a
    spec: {unschedulable: true}
  - sleep: 1
  - evict: {pods: app=web, count: 1}
  - check: the replacement has nowhere to go
  - evict: {pods: app=web, where: node=node-a}
    refused: 429
  - create: Node/node-b
    metadata: {labels: {pool: web}}
  - check: the replacement runs on the second Node
  - evict: {pods: app=web, where: node=node-a}
  - check: the first Node is empty
---
name: percentages
shows: Percentages are rounded up, and a budget without a selector covers nothing.
compare: [PodDisruptionBudget]
steps:
  - {create: Deployment/web, spec: {replicas: 3}}
  - {create: PodDisruptionBudget/min, spec: {minAvailable: 50%, selector: {matchLabels: {app: web}}}}
  - {create: PodDisruptionBudget/max, spec: {maxUnavailable: 50%, selector: {}}}
  - {create: PodDisruptionBudget/none, spec: {minAvailable: 1}}
  - {create: PodDisruptionBudget/blank, spec: {selector: {}}}
  - check: the budgets differ
  - evict: {pods: app=web, count: 1}
    refused: 500
---
name: without-scale
shows: maxUnavailable needs a controller with replicas.
compare: [PodDisruptionBudget]
steps:
  - {create: Pod/bare}
  - {create: Job/work, pod: {fate: running}}
  - sleep: 2
  - {create: PodDisruptionBudget/bare, spec: {maxUnavailable: 1, selector: {matchLabels: {app: bare}}}}
  - {create: PodDisruptionBudget/work, spec: {maxUnavailable: 1, selector: {matchLabels: {app: work}}}}
  - check: neither can count
    events: [UnmanagedPods, CalculateExpectedPodCountFailed]
