cases:
- name: pods-go-first
  about: Other objects stay until the last pod is gone, and the conditions report nothing meanwhile.
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: "n-${ID}"}}
    show: none
  - do: GET /api/v1/namespaces/n-${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/configmaps
    body: {metadata: {name: a}}
    show: none
  - do: POST /api/v1/namespaces/n-${ID}/pods
    body:
      metadata: {name: held, finalizers: [example.com/hold]}
      spec: {containers: [{name: main, image: app}]}
    show: none
  - do: DELETE /api/v1/namespaces/n-${ID}
    show: none
  - sleep: 3
  - do: GET /api/v1/namespaces/n-${ID}
    until: {path: status.conditions.0.status, equals: "False"}
    show: [status]
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/a
    show: none
  - do: PATCH /api/v1/namespaces/n-${ID}/pods/held
    type: application/merge-patch+json
    body: {metadata: {finalizers: null}}
    show: none
  - sleep: 3
  - do: GET /api/v1/namespaces/n-${ID}/configmaps/a
    until: {status: 404}
- name: policy-blocks-deletion
  about: The deletion of the content passes through admission, and stops at the first object that is denied.
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: "n-${ID}", labels: {case: "c-${ID}"}}}
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body:
      metadata: {name: "p-${ID}"}
      spec:
        matchConstraints:
          namespaceSelector: {matchLabels: {case: "c-${ID}"}}
          resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [configmaps, secrets]}]
        validations: [{expression: "oldObject.metadata.name != 'x'"}]
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
    body:
      metadata: {name: "p-${ID}"}
      spec: {policyName: "p-${ID}", validationActions: [Deny]}
    show: none
  - {do: "POST /api/v1/namespaces/n-${ID}/configmaps", body: {metadata: {name: a}}, show: none}
  - {do: "POST /api/v1/namespaces/n-${ID}/configmaps", body: {metadata: {name: x}}, show: none}
  - {do: "POST /api/v1/namespaces/n-${ID}/configmaps", body: {metadata: {name: z}}, show: none}
  - {do: "POST /api/v1/namespaces/n-${ID}/secrets", body: {metadata: {name: x}}, show: none}
  - do: DELETE /api/v1/namespaces/n-${ID}
    show: none
  - sleep: 3
  - do: GET /api/v1/namespaces/n-${ID}
    until: {path: status.conditions.2.status, equals: "True"}
    show: [status]
  - {do: "GET /api/v1/namespaces/n-${ID}/configmaps/a", show: none}
  - {do: "GET /api/v1/namespaces/n-${ID}/configmaps/z", show: none}
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/p-${ID}
    show: none
