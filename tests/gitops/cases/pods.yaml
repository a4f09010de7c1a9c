# Workloads that the API server accepts. A case is rejected if their controller cannot create a pod.
tool: kubectl
files:
  policy.yaml: {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  workload.yaml: {<<: *deployment, metadata: {name: web, namespace: shop}}
cases:
  statefulset-name-of-52-characters:
    files:
      workload.yaml: {kind: StatefulSet, metadata: {name: web-456789-123456789-123456789-123456789-123456789-1}}
  statefulset-name-of-55-characters:
    files:
      workload.yaml: {kind: StatefulSet, metadata: {name: web-456789-123456789-123456789-123456789-123456789-1234}}
  deployment-name-of-70-characters:
    files:
      workload.yaml: {metadata: {name: web-456789-123456789-123456789-123456789-123456789-123456789-123456789}}

  baseline:
    files:
      policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/enforce: baseline}}}
  baseline-with-host-network:
    like: baseline
    files:
      workload.yaml: {spec: {template: {spec: {hostNetwork: true}}}}
  restricted:
    files:
      policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}}
  restricted-job:
    like: restricted
    files:
      workload.yaml: {apiVersion: batch/v1, kind: Job, spec: {selector: null, template: {spec: {restartPolicy: Never}}}}
  restricted-only-warns:
    files:
      policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/warn: restricted}}}

  limit-range:
    files:
      policy.yaml:
        kind: LimitRange
        metadata: {name: limits, namespace: shop}
        spec: {limits: [{type: Container, max: {memory: 1Gi}}]}
  limit-above-maximum:
    like: limit-range
    files:
      workload.yaml: {spec: {template: {spec: {containers: [{<<: *container, resources: {limits: {memory: 2Gi}}}]}}}}
  request-above-default-limit:
    like: limit-range
    files:
      workload.yaml: {spec: {template: {spec: {containers: [{<<: *container, resources: {requests: {memory: 2Gi}}}]}}}}
