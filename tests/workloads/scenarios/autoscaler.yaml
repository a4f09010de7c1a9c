name: limits
shows: Without metrics, an autoscaler keeps its target between its limits, unless the target has no replicas.
compare: [Deployment, HorizontalPodAutoscaler]
steps:
  - create: Deployment/web
    spec: {replicas: 1}
  - create: HorizontalPodAutoscaler/web
    spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 3}
  - sleep: 35
  - check: the target has the minimum
    events: [SuccessfulRescale]
  - patch: Deployment/web
    spec: {replicas: 4}
  - sleep: 35
  - check: the target has the maximum
  - patch: Deployment/web
    spec: {replicas: 0}
  - sleep: 20
  - check: the target stays at zero
---
name: references
shows: An autoscaler finds its target by group and kind, whatever the version, and waits for a missing one.
compare: [Deployment, HorizontalPodAutoscaler]
steps:
  - create: Deployment/other-group
  - create: HorizontalPodAutoscaler/other-group
    spec: {scaleTargetRef: {apiVersion: extensions/v1beta1, kind: Deployment, name: other-group}, minReplicas: 2, maxReplicas: 3}
  - create: HorizontalPodAutoscaler/old-version
    spec: {scaleTargetRef: {apiVersion: apps/v1beta2, kind: Deployment, name: late}, minReplicas: 2, maxReplicas: 3}
  - sleep: 20
  - check: neither has a target
    fields: {HorizontalPodAutoscaler: [status.conditions.0.message]}
  - create: Deployment/late
  - sleep: 35
  - check: the late target is scaled
