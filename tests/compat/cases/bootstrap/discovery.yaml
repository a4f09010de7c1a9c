# No case of this area writes anything.
cases:
- name: groups
  steps:
  - do: GET /apis
- name: aggregated-core
  steps:
  - do: GET /api
    accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList
- name: aggregated-groups
  steps:
  - do: GET /apis
    accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList
- {name: core-v1, steps: [{do: GET /api/v1}]}
- {name: apiregistration-v1, steps: [{do: GET /apis/apiregistration.k8s.io/v1}]}
- {name: apps-v1, steps: [{do: GET /apis/apps/v1}]}
- {name: events-v1, steps: [{do: GET /apis/events.k8s.io/v1}]}
- {name: authentication-v1, steps: [{do: GET /apis/authentication.k8s.io/v1}]}
- {name: authorization-v1, steps: [{do: GET /apis/authorization.k8s.io/v1}]}
- {name: autoscaling-v2, steps: [{do: GET /apis/autoscaling/v2}]}
- {name: autoscaling-v1, steps: [{do: GET /apis/autoscaling/v1}]}
- {name: batch-v1, steps: [{do: GET /apis/batch/v1}]}
- {name: certificates-v1, steps: [{do: GET /apis/certificates.k8s.io/v1}]}
- {name: networking-v1, steps: [{do: GET /apis/networking.k8s.io/v1}]}
- {name: policy-v1, steps: [{do: GET /apis/policy/v1}]}
- {name: rbac-v1, steps: [{do: GET /apis/rbac.authorization.k8s.io/v1}]}
- {name: storage-v1, steps: [{do: GET /apis/storage.k8s.io/v1}]}
- {name: admissionregistration-v1, steps: [{do: GET /apis/admissionregistration.k8s.io/v1}]}
- {name: apiextensions-v1, steps: [{do: GET /apis/apiextensions.k8s.io/v1}]}
- {name: scheduling-v1, steps: [{do: GET /apis/scheduling.k8s.io/v1}]}
- {name: coordination-v1, steps: [{do: GET /apis/coordination.k8s.io/v1}]}
- {name: node-v1, steps: [{do: GET /apis/node.k8s.io/v1}]}
- {name: discovery-v1, steps: [{do: GET /apis/discovery.k8s.io/v1}]}
- {name: resource-v1, steps: [{do: GET /apis/resource.k8s.io/v1}]}
- {name: flowcontrol-v1, steps: [{do: GET /apis/flowcontrol.apiserver.k8s.io/v1}]}
- {name: storagemigration-v1, steps: [{do: GET /apis/storagemigration.k8s.io/v1}]}
