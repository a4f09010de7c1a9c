# The server's flags are in scripts/compat/recorded.py.
cases:
- name: discovery
  steps:
  - do: GET /apis/admissionregistration.k8s.io
  - do: GET /apis/admissionregistration.k8s.io/v1beta1
  - do: GET /apis/admissionregistration.k8s.io/v1alpha1
  - do: GET /apis/resource.k8s.io/v1beta1
  - do: GET /apis/resource.k8s.io/v1beta2
  - do: GET /apis/networking.k8s.io/v1beta1
  - do: GET /apis/storage.k8s.io/v1beta1
  - do: GET /apis/networking.k8s.io/v1beta1/servicecidrs/kubernetes
    show: [apiVersion, spec]
- name: claim-in-every-version
  managedFields: true
  steps:
  - do: POST /apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims?fieldManager=old
    body:
      metadata: {name: "c-${ID}"}
      spec: {devices: {requests: [{name: a, deviceClassName: gpu}, {name: b, firstAvailable: [{name: x, deviceClassName: gpu}]}]}}
    save: {rv: metadata.resourceVersion}
  - do: GET /apis/resource.k8s.io/v1beta2/namespaces/default/resourceclaims/c-${ID}
  - do: GET /apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims?fieldSelector=metadata.name=c-${ID}
    show: [items]
  - do: PATCH /apis/resource.k8s.io/v1beta2/namespaces/default/resourceclaims/c-${ID}?fieldManager=new
    type: application/apply-patch+yaml
    body: {apiVersion: resource.k8s.io/v1beta2, kind: ResourceClaim, metadata: {name: "c-${ID}", labels: {a: b}}}
  - watch: /apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims?watch=1&resourceVersion=${rv}&fieldSelector=metadata.name=c-${ID}
    events: 1
  - do: POST /apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaimtemplates
    body: {metadata: {name: "t-${ID}"}, spec: {spec: {devices: {requests: [{name: a, deviceClassName: gpu, count: -1}, {name: b}]}}}}
- name: slice-in-every-version
  steps:
  - do: POST /apis/resource.k8s.io/v1beta2/resourceslices
    body:
      metadata: {name: "s-${ID}"}
      spec: {driver: a, pool: {name: p, resourceSliceCount: 1}, allNodes: true, devices: [{name: a}, {name: b, attributes: {size: {int: 1}}}]}
  - do: GET /apis/resource.k8s.io/v1beta1/resourceslices/s-${ID}
  - do: PATCH /apis/resource.k8s.io/v1beta1/resourceslices/s-${ID}
    type: application/merge-patch+json
    body: {spec: {devices: [{name: c, basic: {capacity: {memory: {value: 1Gi}}}}]}}
  - do: DELETE /apis/resource.k8s.io/v1beta2/resourceslices/s-${ID}
- name: policy-matches-equivalent-version
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body:
      metadata: {name: "p-${ID}"}
      spec:
        matchConstraints:
          objectSelector: {matchLabels: {case: "c-${ID}"}}
          resourceRules: [{apiGroups: [resource.k8s.io], apiVersions: [v1beta2], operations: [CREATE], resources: [resourceclaims]}]
        validations: [{expression: "false", messageExpression: "object.spec.devices.requests[0].exactly.deviceClassName"}]
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1beta1/validatingadmissionpolicies/p-${ID}
    show: [apiVersion, spec]
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
    body: {metadata: {name: "p-${ID}"}, spec: {policyName: "p-${ID}", validationActions: [Deny]}}
    show: none
  - do: POST /apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims?dryRun=All
    body: {metadata: {name: "c-${ID}", labels: {case: "c-${ID}"}}, spec: {devices: {requests: [{name: a, deviceClassName: gpu}]}}}
    until: {status: 422}
- name: mutating-policy
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicies
    body:
      metadata: {name: "p-${ID}"}
      spec:
        reinvocationPolicy: Never
        matchConstraints:
          objectSelector: {matchLabels: {case: "c-${ID}"}}
          resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}]
        mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: 'Object{data: {"mutated": "yes"}}'}}]
  - do: POST /apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicybindings
    body: {metadata: {name: "p-${ID}"}, spec: {policyName: "p-${ID}"}}
  - do: POST /api/v1/namespaces/default/configmaps?dryRun=All
    body: {metadata: {name: "c-${ID}", labels: {case: "c-${ID}"}}}
    until: {path: data.mutated, equals: "yes"}
  - do: GET /apis/admissionregistration.k8s.io/v1beta1/mutatingadmissionpolicies/p-${ID}
    show: [apiVersion, spec]
  - do: POST /apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicies
    body: {metadata: {name: "q-${ID}"}, spec: {mutations: [{patchType: JSONPatch, jsonPatch: {expression: "1"}}]}}
