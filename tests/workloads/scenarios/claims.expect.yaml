# Written by run.py --record.
default-class:
  the claim is bound:
  - PersistentVolumeClaim data phase=Bound class=standard volume=pvc-* capacity=5Gi status.accessModes=["ReadWriteOnce"]
  - PersistentVolume pvc-* phase=Bound claim=data spec.capacity={"storage":"5Gi"} spec.storageClassName=standard spec.persistentVolumeReclaimPolicy=Delete
  the volume is gone: []

missing-class:
  both are pending:
  - PersistentVolumeClaim data phase=Pending class=fast
  - Pod db image=app:1 phase=Pending PodScheduled=False/Unschedulable
  the claim is bound and the pod runs:
  - PersistentVolumeClaim data phase=Bound class=fast volume=pvc-* capacity=1Gi kept
  - Pod db image=app:1 node=crdkit phase=Running ready kept

no-class:
  both claims are pending:
  - PersistentVolumeClaim empty phase=Pending
  - PersistentVolumeClaim unknown phase=Pending class=missing
  - Event FailedBinding type=Normal on=PersistentVolumeClaim
  - Event ProvisioningFailed type=Warning on=PersistentVolumeClaim

wait-for-first-consumer:
  both claims are pending:
  - PersistentVolumeClaim unused phase=Pending class=late
  - PersistentVolumeClaim used phase=Pending class=late
  the pod's claim is bound:
  - PersistentVolumeClaim unused phase=Pending class=late kept
  - PersistentVolumeClaim used phase=Bound class=late volume=pvc-* capacity=1Gi kept
  - Pod db image=app:1 node=crdkit phase=Running ready

volume-selector:
  the claim is pending:
  - PersistentVolumeClaim data phase=Pending
  - PersistentVolume other phase=Available
  the claim is bound:
  - PersistentVolumeClaim data phase=Bound volume=wanted capacity=1Gi kept
  - PersistentVolume other phase=Available
  - PersistentVolume wanted phase=Bound claim=data

ephemeral-name-taken:
  the foreign claim is bound:
  - PersistentVolumeClaim db-scratch phase=Bound class=standard volume=pvc-* capacity=1Gi
  the pod is unschedulable:
  - PersistentVolumeClaim db-scratch phase=Bound class=standard volume=pvc-* capacity=1Gi kept
  - Pod db image=app:1 phase=Pending PodScheduled=False/Unschedulable

smallest-fit:
  all are available:
  - PersistentVolume large phase=Available
  - PersistentVolume medium phase=Available
  - PersistentVolume small phase=Available
  the medium volume is bound:
  - PersistentVolumeClaim data phase=Bound volume=medium capacity=5Gi
  - PersistentVolume large phase=Available
  - PersistentVolume medium phase=Bound claim=data
  - PersistentVolume small phase=Available
  it is released:
  - PersistentVolume large phase=Available
  - PersistentVolume medium phase=Released claim=data
  - PersistentVolume small phase=Available
  it is available again:
  - PersistentVolume large phase=Available
  - PersistentVolume medium phase=Available
  - PersistentVolume small phase=Available

named-volume:
  both are pending:
  - PersistentVolumeClaim first phase=Pending volume=disk
  - PersistentVolumeClaim greedy phase=Pending volume=tiny
  one is bound:
  - PersistentVolumeClaim first phase=Bound volume=disk capacity=1Gi kept
  - PersistentVolumeClaim greedy phase=Pending volume=tiny kept
  - PersistentVolume disk phase=Bound claim=first
  - PersistentVolume tiny phase=Available
  - Event VolumeMismatch type=Warning on=PersistentVolumeClaim

ephemeral-volume:
  the pod runs:
  - PersistentVolumeClaim db-scratch owner=Pod/db phase=Bound class=standard volume=pvc-* capacity=3Gi
  - PersistentVolume pvc-* phase=Bound claim=db-scratch
  - Pod db image=app:1 node=crdkit phase=Running ready
  everything is gone: []

claim-in-use:
  the pod runs:
  - PersistentVolumeClaim data phase=Bound class=standard volume=pvc-* capacity=1Gi
  - Pod first image=app:1 node=crdkit phase=Running ready
  the claim is terminating:
  - PersistentVolumeClaim data phase=Bound class=standard volume=pvc-* capacity=1Gi deleting kept
  - Pod first image=app:1 node=crdkit phase=Running ready kept
  - Pod second image=app:1 phase=Pending PodScheduled=False/Unschedulable
  the claim is gone:
  - Pod second image=app:1 phase=Pending PodScheduled=False/Unschedulable kept

local-volume:
  nothing is bound:
  - PersistentVolumeClaim data phase=Pending class=local
  - PersistentVolumeClaim extra phase=Pending class=local
  - PersistentVolume disk phase=Available
  the pod runs on the volume's Node:
  - PersistentVolumeClaim data phase=Bound class=local volume=disk capacity=1Gi kept
  - PersistentVolumeClaim extra phase=Pending class=local kept
  - PersistentVolume disk phase=Bound claim=data
  - Pod db image=app:1 node=node-a phase=Running ready
  no volume is left for another:
  - PersistentVolumeClaim data phase=Bound class=local volume=disk capacity=1Gi kept
  - PersistentVolumeClaim extra phase=Pending class=local kept
  - PersistentVolume disk phase=Bound claim=data
  - Pod db image=app:1 node=node-a phase=Running ready kept
  - Pod late image=app:1 phase=Pending PodScheduled=False/Unschedulable
