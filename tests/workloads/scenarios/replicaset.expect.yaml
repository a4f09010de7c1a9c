# Written by run.py --record.
replace-deleted-pod:
  three pods are ready:
  - ReplicaSet web image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready (x3)
  one pod is new:
  - ReplicaSet web image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x2)
  a new template affects only the replacement:
  - ReplicaSet web image=app:2 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x2)
  - Pod web-* owner=ReplicaSet/web image=app:2 node=crdkit phase=Running ready

adopt:
  the pod is ready:
  - Pod stray image=app:0 node=crdkit phase=Running ready
  the pod is adopted and one more is created:
  - ReplicaSet web image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=1 readyReplicas=2 replicas=2
  - Pod stray owner=ReplicaSet/web image=app:0 node=crdkit phase=Running ready kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  both pods go with the ReplicaSet: []

release:
  two pods are ready:
  - ReplicaSet web image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready (x2)
  the pod has no owner and a third one runs:
  - ReplicaSet web image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-* image=app:1 node=crdkit phase=Running ready kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept
  the released pod outlives the ReplicaSet:
  - Pod web-* image=app:1 node=crdkit phase=Running ready kept

terminating-pod:
  one pod is ready:
  - ReplicaSet web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  a second pod runs beside the stopped one:
  - ReplicaSet web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Failed exitCode=137 deleting kept
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready
  the stopped pod is gone:
  - ReplicaSet web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept

controller-adopt-and-release:
  the pod is ready:
  - Pod stray image=app:1 node=crdkit phase=Running ready
  the pod is adopted:
  - ReplicationController web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod stray owner=ReplicationController/web image=app:1 node=crdkit phase=Running ready kept
  the pod is released and replaced:
  - ReplicationController web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod stray image=app:1 node=crdkit phase=Running ready kept
  - Pod web-* owner=ReplicationController/web image=app:1 node=crdkit phase=Running ready

scale-down-order:
  three pods are ready:
  - ReplicaSet web image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready (x3)
  one crashes:
  - ReplicaSet web image=app:1 desired=3 availableReplicas=2 fullyLabeledReplicas=3 readyReplicas=2 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x2)
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted metadata.annotations={"crdkit/simulate":"fail"} kept
  the expensive pod remains:
  - ReplicaSet web image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready metadata.annotations={"controller.kubernetes.io/pod-deletion-cost":"100"} kept
