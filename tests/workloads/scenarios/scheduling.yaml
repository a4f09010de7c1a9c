name: node-gains-label
shows: An unschedulable pod starts when a Node gets the label it asks for, and stays when the label is removed.
compare: [Pod]
steps:
  - create: Node/node-a
  - create: Pod/first
    pod: {nodeSelector: {disk: ssd}}
  - check: the pod is unschedulable
  - patch: Node/node-a
    metadata: {labels: {disk: ssd}}
  - check: the pod runs
  - patch: Node/node-a
    metadata: {labels: {disk: null}}
  - sleep: 1
  - create: Pod/second
    pod: {nodeSelector: {disk: ssd}}
  - check: the first pod stays and a second is unschedulable
---
name: node-affinity-chooses
shows: Required node affinity chooses among Nodes by comparing labels or by name.
compare: [Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {cores: "4"}}
  - create: Node/node-b
    metadata: {labels: {cores: "16"}}
  - create: Pod/large
    pod:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: cores, operator: Gt, values: ["8"]}]}]
  - create: Pod/small
    pod:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: cores, operator: Lt, values: ["8"]}]}]
  - create: Pod/named
    pod:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [node-b]}]}]
  - check: each pod is on the Node that it asked for
---
name: anti-affinity-spreads
shows: Required anti-affinity puts one replica on each Node, and a new Node takes the one that was left over.
compare: [Pod]
steps:
  - create: Node/node-a
  - create: ReplicaSet/web
    spec: {replicas: 3}
    pod:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
  - check: two pods run on two Nodes
  - create: Node/node-b
  - check: three pods run on three Nodes
---
name: taints
shows: Only a toleration with the right key, value and effect admits a pod to a tainted Node.
compare: [Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {pool: db}}
    spec: {taints: [{key: dedicated, value: db, effect: NoSchedule}]}
  - create: Pod/intolerant
    pod: {nodeSelector: {pool: db}}
  - create: Pod/wrong-value
    pod: {nodeSelector: {pool: db}, tolerations: [{key: dedicated, value: web}]}
  - create: Pod/tolerant
    pod: {nodeSelector: {pool: db}, tolerations: [{key: dedicated, value: db, effect: NoSchedule}]}
  - check: only the tolerant pod runs
  - patch: Node/node-a
    spec: {taints: [{key: dedicated, value: db, effect: PreferNoSchedule}]}
  - check: a taint that is only a preference admits the others
---
name: no-execute-taint
shows: A NoExecute taint deletes the running pods that do not tolerate it.
compare: [Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {pool: db}}
  - create: Pod/intolerant
    pod: {nodeSelector: {pool: db}}
  - create: Pod/tolerant
    pod: {nodeSelector: {pool: db}, tolerations: [{key: maintenance, operator: Exists}]}
  - check: both pods run
  - patch: Node/node-a
    spec: {taints: [{key: maintenance, effect: NoExecute}]}
  - check: the tolerant pod remains
---
name: node-fills-up
shows: Requests add up on a Node, and a finished pod frees its share.
compare: [Pod]
steps:
  - create: Node/node-a
    metadata: {labels: {pool: small}}
    status: {capacity: {cpu: "2", memory: 4Gi, pods: "10"}}
  - create: Pod/batch
    pod:
      fate: running
      restartPolicy: Never
      nodeSelector: {pool: small}
      container: {resources: {requests: {cpu: 1500m}}}
  - check: the first pod runs
  - create: ReplicaSet/web
    spec: {replicas: 5}
    pod: {nodeSelector: {pool: small}, container: {resources: {requests: {cpu: 500m}}}}
  - check: one replica fits beside it
  - fate: Pod/batch
    to: succeed
  - check: four replicas fit after it has finished
---
name: cordon
shows: A cordoned Node keeps its pods and takes no new ones until it is uncordoned.
compare: [Pod]
steps:
  - create: Pod/before
  - check: a pod runs
  - patch: Node/crdkit
    spec: {unschedulable: true}
  - sleep: 1
  - create: Pod/after
  - check: a new pod is unschedulable
  - patch: Node/crdkit
    spec: {unschedulable: null}
  - check: both pods run
finally:
  - patch: Node/crdkit
    spec: {unschedulable: null}
---
name: gates
shows: A pod is not scheduled until its last scheduling gate is removed.
compare: [Pod]
steps:
  - create: Pod/web
    pod: {schedulingGates: [{name: example.com/quota}, {name: example.com/review}]}
  - patch: Pod/web
    spec: {schedulingGates: [{name: example.com/quota, $patch: delete}]}
  - check: one gate still holds the pod
  - patch: Pod/web
    spec: {schedulingGates: null}
  - check: the pod runs
---
name: other-scheduler
shows: A pod that names another scheduler is left without a condition, unless it already names its Node.
compare: [Pod]
steps:
  - create: Pod/waiting
    pod: {schedulerName: example-scheduler}
  - create: Pod/placed
    pod: {schedulerName: example-scheduler, nodeName: crdkit}
  - check: only the placed pod runs
---
name: missing-claim
shows: A pod is unschedulable until its claim exists and is bound.
compare: [Pod, PersistentVolumeClaim]
steps:
  - create: Pod/db
    pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}
  - check: the pod is unschedulable
  - create: PersistentVolumeClaim/data
  - check: the pod runs
---
name: pod-affinity
shows: A pod waits for the pod that it wants to be near, and keeps away from one that repels it.
compare: [Pod]
steps:
  - {create: Node/node-a, metadata: {labels: {pool: db}}}
  - create: Pod/cache
    pod:
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}
  - check: the pod is unschedulable
    events: [FailedScheduling]
  - create: Pod/db
    pod:
      nodeSelector: {pool: db}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: noisy}}}
  - check: both share a Node
    takes: 3
  - {create: Pod/noisy, pod: {nodeSelector: {pool: db}}}
  - check: the noisy pod is kept away
---
name: host-port
shows: Two pods cannot have the same host port on one Node.
compare: [Pod]
steps:
  - create: ReplicaSet/web
    spec: {replicas: 2}
    pod: {container: {ports: [{containerPort: 80, hostPort: 18080}]}}
  - check: one pod is unschedulable
---
name: effective-requests
shows: Limits, init containers and extended resources count as requests.
compare: [Pod]
steps:
  - {create: Pod/limit, pod: {container: {resources: {limits: {memory: 1Ti}}}}}
  - {create: Pod/init, pod: {initContainers: [{name: init, image: a, resources: {requests: {cpu: "65"}}}]}}
  - {create: Pod/gpu, pod: {container: {resources: {limits: {example.com/gpu: "1"}}}}}
  - {create: Pod/small, pod: {initContainers: [{name: init, image: a}]}}
  - {create: Pod/waiting, pod: {fate: pending, initContainers: [{name: init, image: a}]}}
  - check: only the small pods are scheduled
    fields: {Pod: [conditions]}
---
name: toleration-seconds
shows: A pod stays on a tainted Node for its tolerationSeconds.
compare: [Pod, Node]
steps:
  - {create: Node/node-a, metadata: {labels: {pool: db}}}
  - {create: Pod/brief, pod: {nodeSelector: {pool: db}, tolerations: [{key: m, operator: Exists, effect: NoExecute, tolerationSeconds: 2}]}}
  - {create: Pod/long, pod: {nodeSelector: {pool: db}, tolerations: [{key: m, operator: Exists, effect: NoExecute, tolerationSeconds: 500}]}}
  - check: both pods run
  - patch: Node/node-a
    spec: {unschedulable: true, taints: [{key: m, effect: NoExecute}]}
  - check: one pod remains
    takes: 4
