# Written by run.py --record.
min-available:
  one disruption is allowed:
  - PodDisruptionBudget web currentHealthy=2 desiredHealthy=1 disruptionsAllowed=1 expectedPods=2 DisruptionAllowed=True/SufficientPods
  - Pod a image=app:1 node=crdkit phase=Running ready
  - Pod b image=app:1 node=crdkit phase=Running ready
  no disruption is allowed:
  - PodDisruptionBudget web currentHealthy=1 desiredHealthy=1 expectedPods=1 DisruptionAllowed=False/InsufficientPods
  - Pod b image=app:1 node=crdkit phase=Running ready kept
  deletion ignores the budget:
  - PodDisruptionBudget web desiredHealthy=1 DisruptionAllowed=False/InsufficientPods

max-unavailable:
  one disruption is allowed:
  - PodDisruptionBudget web currentHealthy=3 desiredHealthy=2 disruptionsAllowed=1 expectedPods=3 DisruptionAllowed=True/SufficientPods
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready (x3)
  the ReplicaSet has seen its new template:
  - ReplicaSet web image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x3)
  the replacement is pending:
  - PodDisruptionBudget web currentHealthy=2 desiredHealthy=2 expectedPods=3 DisruptionAllowed=False/InsufficientPods
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x2)
  one disruption is allowed again:
  - PodDisruptionBudget web currentHealthy=3 desiredHealthy=2 disruptionsAllowed=1 expectedPods=3 DisruptionAllowed=True/SufficientPods
  - Pod web-* owner=ReplicaSet/web image=app:1 node=crdkit phase=Running ready kept (x3)

expected-pods:
  three pods are expected and one is healthy:
  - PodDisruptionBudget db currentHealthy=1 desiredHealthy=2 expectedPods=3 DisruptionAllowed=False/InsufficientPods
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating

disruption-target:
  the pod is ready:
  - Pod web image=app:1 node=crdkit phase=Running ready conditions={"ContainersReady":"True","Initialized":"True","PodReadyToStartContainers":"True","PodScheduled":"True","Ready":"True"}
  the pod has stopped:
  - Pod web image=app:1 node=crdkit phase=Failed exitCode=137 conditions={"ContainersReady":"False/PodFailed","DisruptionTarget":"True/EvictionByEvictionAPI","Initialized":"True","PodReadyToStartContainers":"False","PodScheduled":"True","Ready":"False/PodFailed"} deleting kept

drain:
  both pods are on the first Node:
  - PodDisruptionBudget web currentHealthy=2 desiredHealthy=1 disruptionsAllowed=1 expectedPods=2 DisruptionAllowed=True/SufficientPods
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-a phase=Running ready (x2)
  the replacement has nowhere to go:
  - PodDisruptionBudget web currentHealthy=1 desiredHealthy=1 expectedPods=2 DisruptionAllowed=False/InsufficientPods
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-a phase=Running ready kept
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 phase=Pending PodScheduled=False/Unschedulable
  the replacement runs on the second Node:
  - PodDisruptionBudget web currentHealthy=2 desiredHealthy=1 disruptionsAllowed=1 expectedPods=2 DisruptionAllowed=True/SufficientPods
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-a phase=Running ready kept
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-b phase=Running ready kept
  the first Node is empty:
  - PodDisruptionBudget web currentHealthy=2 desiredHealthy=1 disruptionsAllowed=1 expectedPods=2 DisruptionAllowed=True/SufficientPods
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-b phase=Running ready
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=node-b phase=Running ready kept

percentages:
  the budgets differ:
  - PodDisruptionBudget blank currentHealthy=3 DisruptionAllowed=False/InsufficientPods
  - PodDisruptionBudget max currentHealthy=3 desiredHealthy=1 disruptionsAllowed=2 expectedPods=3 DisruptionAllowed=True/SufficientPods
  - PodDisruptionBudget min currentHealthy=3 desiredHealthy=2 disruptionsAllowed=1 expectedPods=3 DisruptionAllowed=True/SufficientPods
  - PodDisruptionBudget none desiredHealthy=1 DisruptionAllowed=False/InsufficientPods

without-scale:
  neither can count:
  - PodDisruptionBudget bare currentHealthy=1 DisruptionAllowed=False/InsufficientPods
  - PodDisruptionBudget work DisruptionAllowed=False/SyncFailed stale
  - Event CalculateExpectedPodCountFailed type=Warning on=PodDisruptionBudget
  - Event UnmanagedPods type=Warning on=PodDisruptionBudget
