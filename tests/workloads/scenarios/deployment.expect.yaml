# Written by run.py --record.
rolling-update:
  the first revision is ready:
  - Deployment web revision=1 image=app:1 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x3)
  the second revision has replaced it:
  - Deployment web revision=2 image=app:2 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready (x3)
  a restart is a third revision:
  - Deployment web revision=3 image=app:2 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 metadata.labels={"app":"web","pod-template-hash":"*"} spec.selector={"matchLabels":{"app":"web","pod-template-hash":"*"}}
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 metadata.labels={"app":"web","pod-template-hash":"*"} spec.selector={"matchLabels":{"app":"web","pod-template-hash":"*"}}
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:2 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3 metadata.labels={"app":"web","pod-template-hash":"*"} spec.selector={"matchLabels":{"app":"web","pod-template-hash":"*"}}
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready metadata.labels={"app":"web","pod-template-hash":"*"} (x3)

stuck-at-default-limits:
  six pods are ready:
  - Deployment web revision=1 image=app:1 desired=6 availableReplicas=6 readyReplicas=6 replicas=6 updatedReplicas=6 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=6 availableReplicas=6 fullyLabeledReplicas=6 readyReplicas=6 replicas=6
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x6)
  five old pods serve and three new ones wait:
  - Deployment web revision=2 image=app:2 desired=6 availableReplicas=5 readyReplicas=5 replicas=8 unavailableReplicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=5 availableReplicas=5 fullyLabeledReplicas=5 readyReplicas=5 replicas=5
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=3 fullyLabeledReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x5)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating (x3)
  one ready pod moves the rollout one step:
  - Deployment web revision=2 image=app:2 desired=6 availableReplicas=5 readyReplicas=5 replicas=8 unavailableReplicas=3 updatedReplicas=4 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=4 availableReplicas=4 fullyLabeledReplicas=4 readyReplicas=4 replicas=4
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=4 availableReplicas=1 fullyLabeledReplicas=4 readyReplicas=1 replicas=4
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x4)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating kept (x2)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready kept

unavailable-only:
  five pods are ready:
  - Deployment web revision=1 image=app:1 desired=5 availableReplicas=5 readyReplicas=5 replicas=5 updatedReplicas=5 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=5 availableReplicas=5 fullyLabeledReplicas=5 readyReplicas=5 replicas=5
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x5)
  three old pods serve and two new ones crash:
  - Deployment web revision=2 image=app:2 desired=5 availableReplicas=3 readyReplicas=3 replicas=5 unavailableReplicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=2 fullyLabeledReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x3)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running waiting=CrashLoopBackOff restarted (x2)
  a third revision replaces both:
  - Deployment web revision=3 image=app:3 desired=5 availableReplicas=5 readyReplicas=5 replicas=5 updatedReplicas=5 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:3 desired=5 availableReplicas=5 fullyLabeledReplicas=5 readyReplicas=5 replicas=5
  - Pod web-*-* owner=ReplicaSet/web-* image=app:3 node=crdkit phase=Running ready (x5)

scale-during-rollout:
  six pods are ready:
  - Deployment web revision=1 image=app:1 desired=6 availableReplicas=6 readyReplicas=6 replicas=6 updatedReplicas=6 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=6 availableReplicas=6 fullyLabeledReplicas=6 readyReplicas=6 replicas=6
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x6)
  five old pods serve and three new ones wait:
  - Deployment web revision=2 image=app:2 desired=6 availableReplicas=5 readyReplicas=5 replicas=8 unavailableReplicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=5 availableReplicas=5 fullyLabeledReplicas=5 readyReplicas=5 replicas=5
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=3 fullyLabeledReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x5)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating (x3)
  both ReplicaSets have doubled:
  - Deployment web revision=2 image=app:2 desired=14 availableReplicas=10 readyReplicas=10 replicas=16 unavailableReplicas=6 updatedReplicas=6 Available=False/MinimumReplicasUnavailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=10 availableReplicas=10 fullyLabeledReplicas=10 readyReplicas=10 replicas=10
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=6 fullyLabeledReplicas=6 replicas=6
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x5)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x5)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating (x3)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating kept (x3)

rollback:
  two pods are ready:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  one new pod crashes:
  - Deployment web revision=2 image=app:2 desired=2 availableReplicas=2 readyReplicas=2 replicas=3 unavailableReplicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=1 fullyLabeledReplicas=1 replicas=1
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running waiting=CrashLoopBackOff restarted
  the first ReplicaSet is revision 3:
  - Deployment web revision=3 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"2","deployment.kubernetes.io/max-replicas":"3","deployment.kubernetes.io/revision":"2"}
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"2","deployment.kubernetes.io/max-replicas":"3","deployment.kubernetes.io/revision":"3","deployment.kubernetes.io/revision-history":"1"}
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)

recreate:
  two pods are ready:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  only new pods exist and the Deployment is unavailable:
  - Deployment web revision=2 image=app:2 desired=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=2 fullyLabeledReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Pending waiting=ContainerCreating (x2)
  - History 01 web-*-* image=app:1 deleted
  - History 02 web-*-* image=app:1 deleted
  - History 03 web-*-* image=app:2 created
  - History 04 web-*-* image=app:2 created
  the new pods are ready:
  - Deployment web revision=2 image=app:2 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready kept (x2)

history-limit:
  there is one revision:
  - Deployment web revision=1 image=app:1 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  there are two revisions:
  - Deployment web revision=2 image=app:2 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  the first revision is gone:
  - Deployment web revision=3 image=app:3 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:3 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1
  only the current revision remains:
  - Deployment web revision=3 image=app:3 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:3 desired=1 availableReplicas=1 fullyLabeledReplicas=1 readyReplicas=1 replicas=1

progress-deadline:
  the deadline is exceeded:
  - Deployment web revision=1 image=app:1 desired=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=False/ProgressDeadlineExceeded
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Pending waiting=ContainerCreating (x2)
  the rollout is complete:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)

crash-before-deadline:
  the Deployment is unavailable but still progressing:
  - Deployment web revision=1 image=app:1 desired=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=True/ReplicaSetUpdated
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted (x2)
  a shorter deadline is exceeded:
  - Deployment web revision=1 image=app:1 desired=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=False/ProgressDeadlineExceeded
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept (x2)

crash-after-rollout:
  four pods are ready:
  - Deployment web revision=1 image=app:1 desired=4 availableReplicas=4 readyReplicas=4 replicas=4 updatedReplicas=4 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x4)
  one crash is tolerated:
  - Deployment web revision=1 image=app:1 desired=4 availableReplicas=3 readyReplicas=3 replicas=4 unavailableReplicas=1 updatedReplicas=4 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x3)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept
  two crashes make the Deployment unavailable:
  - Deployment web revision=1 image=app:1 desired=4 availableReplicas=2 readyReplicas=2 replicas=4 unavailableReplicas=2 updatedReplicas=4 Available=False/MinimumReplicasUnavailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted kept (x2)

min-ready-seconds:
  only the Deployment with the short delay is available:
  - Deployment quick revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Deployment slow revision=1 image=app:1 desired=2 readyReplicas=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet quick-* owner=Deployment/quick revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - ReplicaSet slow-* owner=Deployment/slow revision=1 image=app:1 desired=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2

quota-limits-replicas:
  the quota is in force:
  - ResourceQuota pods hard={"pods":"2"} used={"pods":"0"}
  two pods exist and the others are refused:
  - Deployment web revision=1 image=app:1 desired=4 availableReplicas=2 readyReplicas=2 replicas=2 unavailableReplicas=2 updatedReplicas=2 Available=False/MinimumReplicasUnavailable Progressing=True/ReplicaSetUpdated ReplicaFailure=True/FailedCreate
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=4 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2 ReplicaFailure=True/FailedCreate
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  - Event FailedCreate type=Warning on=ReplicaSet
  the failure is cleared:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)

pause-and-resume:
  two pods are ready:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  three old pods run:
  - Deployment web revision=1 image=app:2 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 Available=True/MinimumReplicasAvailable Progressing=Unknown/DeploymentPaused
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)
  three new pods run:
  - Deployment web revision=2 image=app:2 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready (x3)

created-paused:
  there is no ReplicaSet:
  - Deployment web image=app:1 desired=2 Available=False/MinimumReplicasUnavailable Progressing=Unknown/DeploymentPaused

zero-replicas:
  the ReplicaSet is empty:
  - Deployment web revision=1 image=app:1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"0","deployment.kubernetes.io/max-replicas":"0","deployment.kubernetes.io/revision":"1","kubernetes.io/change-cause":"first"}
  there are two empty ReplicaSets:
  - Deployment web revision=2 image=app:2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"0","deployment.kubernetes.io/max-replicas":"0","deployment.kubernetes.io/revision":"1","kubernetes.io/change-cause":"first"}
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"0","deployment.kubernetes.io/max-replicas":"0","deployment.kubernetes.io/revision":"2","kubernetes.io/change-cause":"second"}
  the second has two pods:
  - Deployment web revision=2 image=app:2 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"0","deployment.kubernetes.io/max-replicas":"0","deployment.kubernetes.io/revision":"1","kubernetes.io/change-cause":"first"}
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2 metadata.annotations={"deployment.kubernetes.io/desired-replicas":"2","deployment.kubernetes.io/max-replicas":"3","deployment.kubernetes.io/revision":"2","kubernetes.io/change-cause":"second"}
  - Event ScalingReplicaSet type=Normal on=Deployment
  - Event Scheduled type=Normal on=Pod
  - Event SuccessfulCreate type=Normal on=ReplicaSet

shrink-during-rollout:
  ten pods are ready:
  - Deployment web revision=1 image=app:1 desired=10 availableReplicas=10 readyReplicas=10 replicas=10 updatedReplicas=10 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=10 availableReplicas=10 fullyLabeledReplicas=10 readyReplicas=10 replicas=10
  the rollout is stuck:
  - Deployment web revision=2 image=app:2 desired=10 availableReplicas=8 readyReplicas=8 replicas=13 unavailableReplicas=5 updatedReplicas=5 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=8 availableReplicas=8 fullyLabeledReplicas=8 readyReplicas=8 replicas=8
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=5 fullyLabeledReplicas=5 replicas=5
  both have shrunk:
  - Deployment web revision=2 image=app:2 desired=4 availableReplicas=2 readyReplicas=2 replicas=6 unavailableReplicas=4 updatedReplicas=4 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=4 fullyLabeledReplicas=4 replicas=4
  both are empty:
  - Deployment web revision=2 image=app:2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2

rollover:
  four pods are ready:
  - Deployment web revision=1 image=app:1 desired=4 availableReplicas=4 readyReplicas=4 replicas=4 updatedReplicas=4 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=4 availableReplicas=4 fullyLabeledReplicas=4 readyReplicas=4 replicas=4
  the rollout is stuck:
  - Deployment web revision=2 image=app:2 desired=4 availableReplicas=3 readyReplicas=3 replicas=5 unavailableReplicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2 desired=2 fullyLabeledReplicas=2 replicas=2
  the third revision has taken the place of the second:
  - Deployment web revision=3 image=app:3 desired=4 availableReplicas=3 readyReplicas=3 replicas=5 unavailableReplicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/ReplicaSetUpdated
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - ReplicaSet web-* owner=Deployment/web revision=2 image=app:2
  - ReplicaSet web-* owner=Deployment/web revision=3 image=app:3 desired=2 fullyLabeledReplicas=2 replicas=2

orphan-and-adopt:
  two pods are ready:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  the ReplicaSet has no owner:
  - ReplicaSet web-* revision=1 image=app:1 desired=2 availableReplicas=2 fullyLabeledReplicas=2 readyReplicas=2 replicas=2
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)
  it is adopted and scaled:
  - Deployment web revision=1 image=app:1 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - ReplicaSet web-* owner=Deployment/web revision=1 image=app:1 desired=3 availableReplicas=3 fullyLabeledReplicas=3 readyReplicas=3 replicas=3
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready kept (x2)
  everything is gone: []

rollout-under-quota:
  the quota is in force:
  - ResourceQuota pods hard={"pods":"2"} used={"pods":"0"}
  two pods are ready:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:1 node=crdkit phase=Running ready (x2)
  - ResourceQuota pods hard={"pods":"2"} used={"pods":"2"}
  both are replaced:
  - Deployment web revision=2 image=app:2 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Pod web-*-* owner=ReplicaSet/web-* image=app:2 node=crdkit phase=Running ready (x2)
  - ResourceQuota pods hard={"pods":"2"} used={"pods":"2"}
