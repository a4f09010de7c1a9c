# Written by run.py --record.
limits:
  the target has the minimum:
  - Deployment web revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - HorizontalPodAutoscaler web currentReplicas=2 AbleToScale=True/SucceededGetScale
  - Event SuccessfulRescale type=Normal on=HorizontalPodAutoscaler
  the target has the maximum:
  - Deployment web revision=1 image=app:1 desired=3 availableReplicas=3 readyReplicas=3 replicas=3 updatedReplicas=3 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - HorizontalPodAutoscaler web currentReplicas=3 AbleToScale=True/SucceededGetScale
  the target stays at zero:
  - Deployment web revision=1 image=app:1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - HorizontalPodAutoscaler web AbleToScale=True/SucceededGetScale

references:
  neither has a target:
  - Deployment other-group revision=1 image=app:1 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - 'HorizontalPodAutoscaler old-version AbleToScale=False/FailedGetScale status.conditions.0.message=the HPA controller was unable to get the target''s current scale: deployments.apps "late" not found'
  - 'HorizontalPodAutoscaler other-group AbleToScale=False/FailedGetScale status.conditions.0.message=the HPA controller was unable to get the target''s current scale: no matches for kind "Deployment" in group "extensions"'
  the late target is scaled:
  - Deployment late revision=1 image=app:1 desired=2 availableReplicas=2 readyReplicas=2 replicas=2 updatedReplicas=2 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - Deployment other-group revision=1 image=app:1 desired=1 availableReplicas=1 readyReplicas=1 replicas=1 updatedReplicas=1 Available=True/MinimumReplicasAvailable Progressing=True/NewReplicaSetAvailable
  - HorizontalPodAutoscaler old-version currentReplicas=2 AbleToScale=True/SucceededGetScale
  - HorizontalPodAutoscaler other-group AbleToScale=False/FailedGetScale
