# Written by run.py --record.
no-matching-node:
  there is no pod:
  - DaemonSet logs
  a selector that matches brings one:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready

pod-template:
  one pod is ready:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"logs","controller-revision-hash":"*","pod-template-generation":"1"} spec.affinity={"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchFields":[{"key":"metadata.name","operator":"In","values":["crdkit"]}]}]}}} spec.tolerations=[{"effect":"NoExecute","key":"node.kubernetes.io/not-ready","operator":"Exists"},{"effect":"NoExecute","key":"node.kubernetes.io/unreachable","operator":"Exists"},{"effect":"NoSchedule","key":"node.kubernetes.io/disk-pressure","operator":"Exists"},{"effect":"NoSchedule","key":"node.kubernetes.io/memory-pressure","operator":"Exists"},{"effect":"NoSchedule","key":"node.kubernetes.io/pid-pressure","operator":"Exists"},{"effect":"NoSchedule","key":"node.kubernetes.io/unschedulable","operator":"Exists"}]
  the pod is replaced:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready

new-nodes:
  one pod is ready:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready
  each Node has a pod:
  - DaemonSet logs currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=3 numberReady=3 updatedNumberScheduled=3
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready kept
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-a phase=Running ready
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-b phase=Running ready
  one pod is unavailable:
  - DaemonSet logs currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=2 numberReady=2 numberUnavailable=1 updatedNumberScheduled=3
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready kept
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-a phase=Running ready kept
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-b phase=Running waiting=CrashLoopBackOff restarted kept

node-labels:
  only the labeled Node has a pod:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-a phase=Running ready
  the pod has moved:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-b phase=Running ready

taints:
  only the tolerant DaemonSet uses the tainted Node:
  - DaemonSet everywhere currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=3 numberReady=3 updatedNumberScheduled=3
  - DaemonSet logs currentNumberScheduled=2 desiredNumberScheduled=2 numberAvailable=2 numberReady=2 updatedNumberScheduled=2
  - Pod everywhere-* owner=DaemonSet/everywhere image=app:1 node=crdkit phase=Running ready
  - Pod everywhere-* owner=DaemonSet/everywhere image=app:1 node=node-a phase=Running ready
  - Pod everywhere-* owner=DaemonSet/everywhere image=app:1 node=node-b phase=Running ready
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=node-b phase=Running ready

stuck-update:
  three pods are ready:
  - DaemonSet logs currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=3 numberReady=3 updatedNumberScheduled=3
  - ControllerRevision logs-* owner=DaemonSet/logs revision=1 image=app:1 pods=3
  one pod is updated:
  - DaemonSet logs currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=2 numberReady=2 numberUnavailable=1 updatedNumberScheduled=1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=1 image=app:1 pods=2
  - ControllerRevision logs-* owner=DaemonSet/logs revision=2 image=app:2 pods=1
  a corrected template replaces all of them:
  - DaemonSet logs currentNumberScheduled=3 desiredNumberScheduled=3 numberAvailable=3 numberReady=3 updatedNumberScheduled=3
  - ControllerRevision logs-* owner=DaemonSet/logs revision=1 image=app:1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=2 image=app:2
  - ControllerRevision logs-* owner=DaemonSet/logs revision=3 image=app:3 pods=3

surge:
  one pod is ready:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready
  both pods exist:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready kept
  - Pod logs-* owner=DaemonSet/logs image=app:2 node=crdkit phase=Pending waiting=ContainerCreating
  the old pod is gone:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - Pod logs-* owner=DaemonSet/logs image=app:2 node=crdkit phase=Running ready kept

on-delete-and-rollback:
  one pod is ready:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=1 image=app:1 pods=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready
  the pod is outdated:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=1 image=app:1 pods=1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=2 image=app:2
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready kept
  the pod is current again:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberReady=1 updatedNumberScheduled=1
  - ControllerRevision logs-* owner=DaemonSet/logs revision=2 image=app:2
  - ControllerRevision logs-* owner=DaemonSet/logs revision=3 image=app:1 pods=1
  - Pod logs-* owner=DaemonSet/logs image=app:1 node=crdkit phase=Running ready kept

misscheduled:
  two pods are ready:
  - DaemonSet logs currentNumberScheduled=2 desiredNumberScheduled=2 numberAvailable=2 numberReady=2 updatedNumberScheduled=2
  the status is as before:
  - DaemonSet logs currentNumberScheduled=2 desiredNumberScheduled=2 numberAvailable=2 numberReady=2 updatedNumberScheduled=2
  one pod is misscheduled:
  - DaemonSet logs currentNumberScheduled=1 desiredNumberScheduled=1 numberAvailable=1 numberMisscheduled=1 numberReady=1 updatedNumberScheduled=1
