# Written by run.py --record.
node-gains-label:
  the pod is unschedulable:
  - Pod first image=app:1 phase=Pending PodScheduled=False/Unschedulable
  the pod runs:
  - Pod first image=app:1 node=node-a phase=Running ready kept
  the first pod stays and a second is unschedulable:
  - Pod first image=app:1 node=node-a phase=Running ready kept
  - Pod second image=app:1 phase=Pending PodScheduled=False/Unschedulable

node-affinity-chooses:
  each pod is on the Node that it asked for:
  - Pod large image=app:1 node=node-b phase=Running ready
  - Pod named image=app:1 node=node-b phase=Running ready
  - Pod small image=app:1 node=node-a phase=Running ready

anti-affinity-spreads:
  two pods run on two Nodes:
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 node=node-a phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 phase=Pending PodScheduled=False/Unschedulable
  three pods run on three Nodes:
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=node-a phase=Running ready kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=node-b phase=Running ready kept

taints:
  only the tolerant pod runs:
  - Pod intolerant image=app:1 phase=Pending PodScheduled=False/Unschedulable
  - Pod tolerant image=app:1 node=node-a phase=Running ready
  - Pod wrong-value image=app:1 phase=Pending PodScheduled=False/Unschedulable
  a taint that is only a preference admits the others:
  - Pod intolerant image=app:1 node=node-a phase=Running ready kept
  - Pod tolerant image=app:1 node=node-a phase=Running ready kept
  - Pod wrong-value image=app:1 node=node-a phase=Running ready kept

no-execute-taint:
  both pods run:
  - Pod intolerant image=app:1 node=node-a phase=Running ready
  - Pod tolerant image=app:1 node=node-a phase=Running ready
  the tolerant pod remains:
  - Pod tolerant image=app:1 node=node-a phase=Running ready kept

node-fills-up:
  the first pod runs:
  - Pod batch image=app:1 node=node-a phase=Running ready
  one replica fits beside it:
  - Pod batch image=app:1 node=node-a phase=Running ready kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=node-a phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 phase=Pending PodScheduled=False/Unschedulable (x4)
  four replicas fit after it has finished:
  - Pod batch image=app:1 node=node-a phase=Succeeded kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=node-a phase=Running ready kept (x4)
  - Pod web-* owner=ReplicaSet/web image=app:1 phase=Pending PodScheduled=False/Unschedulable kept

cordon:
  a pod runs:
  - Pod before image=app:1 node=crdkit phase=Running ready
  a new pod is unschedulable:
  - Pod after image=app:1 phase=Pending PodScheduled=False/Unschedulable
  - Pod before image=app:1 node=crdkit phase=Running ready kept
  both pods run:
  - Pod after image=app:1 node=crdkit phase=Running ready kept
  - Pod before image=app:1 node=crdkit phase=Running ready kept

gates:
  one gate still holds the pod:
  - Pod web image=app:1 phase=Pending PodScheduled=False/SchedulingGated
  the pod runs:
  - Pod web image=app:1 node=crdkit phase=Running ready kept

other-scheduler:
  only the placed pod runs:
  - Pod placed image=app:1 node=crdkit phase=Running ready
  - Pod waiting image=app:1 phase=Pending

missing-claim:
  the pod is unschedulable:
  - Pod db image=app:1 phase=Pending PodScheduled=False/Unschedulable
  the pod runs:
  - Pod db image=app:1 node=crdkit phase=Running ready kept
  - PersistentVolumeClaim data phase=Bound class=standard volume=pvc-* capacity=1Gi

pod-affinity:
  the pod is unschedulable:
  - Pod cache image=app:1 phase=Pending PodScheduled=False/Unschedulable
  - Event FailedScheduling type=Warning on=Pod
  both share a Node:
  - Pod cache image=app:1 node=node-a phase=Running ready kept
  - Pod db image=app:1 node=node-a phase=Running ready
  the noisy pod is kept away:
  - Pod cache image=app:1 node=node-a phase=Running ready kept
  - Pod db image=app:1 node=node-a phase=Running ready kept
  - Pod noisy image=app:1 phase=Pending PodScheduled=False/Unschedulable

host-port:
  one pod is unschedulable:
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 phase=Pending PodScheduled=False/Unschedulable

effective-requests:
  only the small pods are scheduled:
  - Pod gpu image=app:1 phase=Pending PodScheduled=False/Unschedulable conditions={"PodScheduled":"False/Unschedulable"}
  - Pod init image=app:1 phase=Pending PodScheduled=False/Unschedulable conditions={"PodScheduled":"False/Unschedulable"}
  - Pod limit image=app:1 phase=Pending PodScheduled=False/Unschedulable conditions={"PodScheduled":"False/Unschedulable"}
  - Pod small image=app:1 node=crdkit phase=Running ready conditions={"ContainersReady":"True","Initialized":"True","PodReadyToStartContainers":"True","PodScheduled":"True","Ready":"True"}
  - Pod waiting image=app:1 node=crdkit phase=Pending waiting=PodInitializing conditions={"ContainersReady":"False/ContainersNotReady","Initialized":"False/ContainersNotInitialized","PodReadyToStartContainers":"False","PodScheduled":"True","Ready":"False/ContainersNotReady"}

toleration-seconds:
  both pods run:
  - Pod brief image=app:1 node=node-a phase=Running ready
  - Pod long image=app:1 node=node-a phase=Running ready
  - Node node-a ready
  one pod remains:
  - Pod long image=app:1 node=node-a phase=Running ready kept
  - Node node-a ready taints=m:NoExecute,node.kubernetes.io/unschedulable:NoSchedule
