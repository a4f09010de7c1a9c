# Written by run.py --record.
ordered-start:
  only the first pod exists:
  - StatefulSet db currentReplicas=1 replicas=1 updatedReplicas=1
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  the second pod follows:
  - StatefulSet db availableReplicas=1 currentReplicas=2 readyReplicas=1 replicas=2 updatedReplicas=2
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  a crashing pod holds back the third:
  - StatefulSet db availableReplicas=1 currentReplicas=2 readyReplicas=1 replicas=2 updatedReplicas=2
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept

parallel-start:
  all three pods wait:
  - StatefulSet db currentReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating
  the last pod is gone although the first is not ready:
  - StatefulSet db availableReplicas=1 currentReplicas=2 readyReplicas=1 replicas=2 updatedReplicas=2
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Pending waiting=ContainerCreating kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept

order-of-scaling:
  each pod was ready before the next was created:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - History 01 db-0 image=app:1 created
  - History 02 db-0 image=app:1 ready
  - History 03 db-1 image=app:1 created
  - History 04 db-1 image=app:1 ready
  - History 05 db-2 image=app:1 created
  - History 06 db-2 image=app:1 ready
  they were deleted in reverse:
  - StatefulSet db
  - History 01 db-2 image=app:1 deleted
  - History 02 db-1 image=app:1 deleted
  - History 03 db-0 image=app:1 deleted

scale-down-blocked:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  the first pod crashes:
  - StatefulSet db availableReplicas=2 currentReplicas=3 readyReplicas=2 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  all three pods remain:
  - StatefulSet db availableReplicas=2 currentReplicas=3 readyReplicas=2 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  its recovery lets the others go:
  - StatefulSet db availableReplicas=1 currentReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready restarted kept

rolling-update:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  all pods run the new image:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - History 01 db-2 image=app:1 deleted
  - History 02 db-2 image=app:2 created
  - History 03 db-2 image=app:2 ready
  - History 04 db-1 image=app:1 deleted
  - History 05 db-1 image=app:2 created
  - History 06 db-1 image=app:2 ready
  - History 07 db-0 image=app:1 deleted
  - History 08 db-0 image=app:2 created
  - History 09 db-0 image=app:2 ready

stuck-update:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  only the last pod is updated:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=3 updatedReplicas=1 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running waiting=CrashLoopBackOff restarted
  the crashing pod is not replaced:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=3 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept
  the update completes:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready

partition:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  only the last pod is updated:
  - StatefulSet db availableReplicas=3 currentReplicas=2 readyReplicas=3 replicas=3 updatedReplicas=1 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  the others follow:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready kept

rollback:
  there is one revision:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  there are two revisions:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  the first template is revision 3:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2
  - ControllerRevision db-* owner=StatefulSet/db revision=3 image=app:1 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready

claims-are-retained:
  two claims are bound:
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready spec.volumes.0.persistentVolumeClaim.claimName=data-db-0
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready spec.volumes.0.persistentVolumeClaim.claimName=data-db-1
  - PersistentVolumeClaim data-db-0 phase=Bound class=standard volume=pvc-* capacity=2Gi metadata.labels={"app":"db","tier":"storage"}
  - PersistentVolumeClaim data-db-1 phase=Bound class=standard volume=pvc-* capacity=2Gi metadata.labels={"app":"db","tier":"storage"}
  both claims remain after scaling down:
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - PersistentVolumeClaim data-db-0 phase=Bound class=standard volume=pvc-* capacity=2Gi kept
  - PersistentVolumeClaim data-db-1 phase=Bound class=standard volume=pvc-* capacity=2Gi kept
  both claims remain without the StatefulSet:
  - PersistentVolumeClaim data-db-0 phase=Bound class=standard volume=pvc-* capacity=2Gi kept
  - PersistentVolumeClaim data-db-1 phase=Bound class=standard volume=pvc-* capacity=2Gi kept

start-ordinal:
  the pods are 5 and 6:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - Pod db-5 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-6 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  pod 7 was ready before pod 5 was deleted:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - Pod db-6 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-7 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - History 01 db-7 image=app:1 created
  - History 02 db-7 image=app:1 ready
  - History 03 db-5 image=app:1 deleted

orphan-and-adopt:
  two pods are ready:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  the pods and the revision have no owner:
  - ControllerRevision db-* revision=1 image=app:1 pods=2
  - Pod db-0 image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 image=app:1 node=crdkit phase=Running ready kept
  they are adopted:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept

on-delete:
  two pods are ready:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  no pod is updated:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 revisionsDiffer
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=2 currentRevision
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2 updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  both are updated:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2 pods=2 currentRevision updateRevision
  - Pod db-0 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready

deleted-below-partition:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"0","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-0"} spec.hostname=db-0 spec.subdomain=db
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"1","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-1"} spec.hostname=db-1 spec.subdomain=db
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"2","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-2"} spec.hostname=db-2 spec.subdomain=db
  the last is updated:
  - StatefulSet db availableReplicas=3 currentReplicas=2 readyReplicas=3 replicas=3 updatedReplicas=1 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"0","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-0"} spec.hostname=db-0 spec.subdomain=db kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"1","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-1"} spec.hostname=db-1 spec.subdomain=db kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"2","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-2"} spec.hostname=db-2 spec.subdomain=db
  the first has the old image:
  - StatefulSet db availableReplicas=3 currentReplicas=2 readyReplicas=3 replicas=3 updatedReplicas=1 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"0","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-0"} spec.hostname=db-0 spec.subdomain=db
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"1","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-1"} spec.hostname=db-1 spec.subdomain=db kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Running ready metadata.labels={"app":"db","apps.kubernetes.io/pod-index":"2","controller-revision-hash":"db-*","statefulset.kubernetes.io/pod-name":"db-2"} spec.hostname=db-2 spec.subdomain=db kept

claims-are-deleted:
  two claims are bound:
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - PersistentVolumeClaim data-db-0 owner=StatefulSet/db phase=Bound class=standard volume=pvc-* capacity=1Gi
  - PersistentVolumeClaim data-db-1 owner=StatefulSet/db phase=Bound class=standard volume=pvc-* capacity=1Gi
  a deleted pod keeps its claim:
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - PersistentVolumeClaim data-db-0 owner=StatefulSet/db phase=Bound class=standard volume=pvc-* capacity=1Gi kept
  - PersistentVolumeClaim data-db-1 owner=StatefulSet/db phase=Bound class=standard volume=pvc-* capacity=1Gi kept
  one claim remains:
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - PersistentVolumeClaim data-db-0 owner=StatefulSet/db phase=Bound class=standard volume=pvc-* capacity=1Gi kept
  none remains: []

history-limit:
  there is one revision:
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1 pods=1 currentRevision updateRevision
  there are two:
  - ControllerRevision db-* owner=StatefulSet/db revision=1 image=app:1
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2 pods=1 currentRevision updateRevision
  the first is gone:
  - ControllerRevision db-* owner=StatefulSet/db revision=2 image=app:2
  - ControllerRevision db-* owner=StatefulSet/db revision=3 image=app:3 pods=1 currentRevision updateRevision

min-ready-seconds:
  only the first pod exists:
  - StatefulSet db currentReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready

parallel-update:
  three pods are ready:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  the last pod is stuck:
  - StatefulSet db availableReplicas=2 currentReplicas=2 readyReplicas=2 replicas=3 updatedReplicas=1 revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:2 node=crdkit phase=Pending waiting=ContainerCreating
  all are updated:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready

recreate:
  three pods are ready, without a condition:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3
  - Pod db-0 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:1 node=crdkit phase=Running ready
  an old pod holds back the new ones:
  - StatefulSet db replicas=1 Progressing=True/RecreateInProgress revisionsDiffer
  - Pod db-1 owner=StatefulSet/db image=app:1 node=crdkit phase=Failed exitCode=137 deleting kept
  the first new pod waits:
  - StatefulSet db replicas=1 updatedReplicas=1 Progressing=True/RecreateInProgress revisionsDiffer
  - Pod db-0 owner=StatefulSet/db image=app:2 node=crdkit phase=Pending waiting=ContainerCreating
  a corrected template replaces the stuck pod:
  - StatefulSet db availableReplicas=3 currentReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Progressing=False/RecreateCompleted
  - Pod db-0 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-1 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  - Pod db-2 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
  scaling leaves the condition alone:
  - StatefulSet db availableReplicas=4 currentReplicas=4 readyReplicas=4 replicas=4 updatedReplicas=4 Progressing=False/RecreateCompleted
  - Pod db-0 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready kept
  - Pod db-1 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready kept
  - Pod db-2 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready kept
  - Pod db-3 owner=StatefulSet/db image=app:3 node=crdkit phase=Running ready
