cases:
- name: eviction
  about: an Eviction may have the version policy/v1beta1, which fabric8 sends
  steps:
  - &pod
    do: POST /api/v1/namespaces/default/pods
    body:
      metadata: {name: "x-${ID}", labels: {case: "${ID}"}}
      spec: {containers: [{name: app, image: app}]}
    show: none
  - &evict
    do: POST /api/v1/namespaces/default/pods/x-${ID}/eviction?dryRun=All
    body: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: "x-${ID}"}}
  - {<<: *evict, body: {apiVersion: policy/v1beta1, metadata: {name: "x-${ID}"}}}
  - {<<: *evict, body: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: other}}}
  - {<<: *evict, body: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: "x-${ID}"}, typo: 1}}
  - {<<: *evict, body: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: "x-${ID}"}, deleteOptions: 1}}
  - {<<: *evict, body: {apiVersion: policy/v1beta2, kind: Eviction, metadata: {name: "x-${ID}"}}}
  - {<<: *evict, body: {apiVersion: v1, kind: Eviction, metadata: {name: "x-${ID}"}}}
  - <<: *evict
    do: POST /api/v1/namespaces/default/pods/x-${ID}/eviction
    body: {apiVersion: policy/v1beta1, kind: Eviction, metadata: {name: "x-${ID}"}, deleteOptions: {preconditions: {uid: other}}}
    show: [reason]
    elide: '[0-9a-f-]{36}'
  - {<<: *evict, do: "POST /api/v1/namespaces/default/pods/x-${ID}/eviction"}
  - do: GET /api/v1/namespaces/default/pods/x-${ID}
- name: eviction-in-admission
  about: admission sees the Eviction as policy/v1
  steps:
  - *pod
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body:
      metadata: {name: "${ID}"}
      spec:
        matchConstraints:
          resourceRules:
          - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction], resourceNames: ["x-${ID}"]}
        validations:
        - expression: "false"
          messageExpression: object.apiVersion + ' ' + request.kind.version + ' ' + request.requestKind.version
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
    body:
      metadata: {name: "${ID}"}
      spec: {policyName: "${ID}", validationActions: [Deny]}
    show: none
  - {<<: *evict, until: {status: 422}}
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/${ID}
    show: none
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/${ID}
    show: none
  - do: DELETE /api/v1/namespaces/default/pods/x-${ID}
    show: none
- name: scale
  about: an update with an older version is rejected, but a patch may name one
  steps:
  - do: POST /apis/apps/v1/namespaces/default/deployments
    body:
      metadata: {name: "x-${ID}"}
      spec:
        selector: {matchLabels: {app: shop}}
        template:
          metadata: {labels: {app: shop}}
          spec: {containers: [{name: app, image: app}]}
    show: none
  - &put
    do: PUT /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
    body: {apiVersion: extensions/v1beta1, kind: Scale, metadata: {name: "x-${ID}"}, spec: {replicas: 2}}
    show: [apiVersion, spec]
  - {<<: *put, body: {apiVersion: apps/v1beta1, kind: Scale, metadata: {name: "x-${ID}"}, spec: {replicas: 2}}}
  - {<<: *put, body: {apiVersion: apps/v1beta2, kind: Scale, metadata: {name: "x-${ID}"}, spec: {replicas: 2}}}
  - {<<: *put, body: {apiVersion: apps/v1, kind: Scale, metadata: {name: "x-${ID}"}, spec: {replicas: 2}}}
  - &patch
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
    type: application/merge-patch+json
    body: {apiVersion: apps/v1beta2, kind: Scale, spec: {replicas: 2}}
    show: [apiVersion, spec]
    elide: 'Invalid value: ".*": '
  - {<<: *patch, type: application/strategic-merge-patch+json}
  - <<: *patch
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All&fieldManager=a&force=true
    type: application/apply-patch+yaml
  - do: PUT /apis/apps/v1/namespaces/default/deployments/x-${ID}/status?dryRun=All
    body: {apiVersion: apps/v1beta2, kind: Deployment, metadata: {name: "x-${ID}"}}
  - <<: *patch
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/status?dryRun=All
    body: {apiVersion: apps/v1beta2, kind: Deployment, status: {replicas: 2}}
    show: [apiVersion, status]
  - do: DELETE /apis/apps/v1/namespaces/default/deployments/x-${ID}
    body: {apiVersion: extensions/v1beta1, kind: DeleteOptions}
    show: none
- name: scale-of-a-custom-resource
  about: the Scale of a custom resource has a scheme of its own
  steps:
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body:
      metadata: {name: "kilns.${ID}.example.com"}
      spec:
        group: ${ID}.example.com
        scope: Cluster
        names: {plural: kilns, kind: Kiln}
        versions:
        - name: v1
          served: true
          storage: true
          subresources: {scale: {specReplicasPath: .spec.pots, statusReplicasPath: .status.pots}}
          schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
    show: none
  - do: POST /apis/${ID}.example.com/v1/kilns
    body: {apiVersion: "${ID}.example.com/v1", kind: Kiln, metadata: {name: a}, spec: {pots: 1}}
    show: none
  - <<: *put
    do: PUT /apis/${ID}.example.com/v1/kilns/a/scale?dryRun=All
    body: {apiVersion: extensions/v1beta1, kind: Scale, metadata: {name: a}, spec: {replicas: 2}}
  - {<<: *patch, do: "PATCH /apis/${ID}.example.com/v1/kilns/a/scale?dryRun=All"}
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kilns.${ID}.example.com
    show: none
- name: other-actions
  about: no other action accepts an older version
  steps:
  - do: POST /api/v1/namespaces/default/serviceaccounts/x-${ID}/token
    body: {apiVersion: authentication.k8s.io/v1beta1, kind: TokenRequest, spec: {}}
  - do: POST /api/v1/namespaces/default/pods/x-${ID}/binding
    body: {apiVersion: v1beta1, kind: Binding, metadata: {name: "x-${ID}"}, target: {name: a}}
  - do: POST /apis/authentication.k8s.io/v1/tokenreviews
    body: {apiVersion: authentication.k8s.io/v1beta1, kind: TokenReview, spec: {token: a}}
    show: [reason]
  - do: POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews
    body: {apiVersion: authorization.k8s.io/v1beta1, kind: SelfSubjectAccessReview, spec: {resourceAttributes: {}}}
    show: [reason]
  - do: PUT /apis/certificates.k8s.io/v1/certificatesigningrequests/x-${ID}/approval
    body: {apiVersion: certificates.k8s.io/v1beta1, kind: CertificateSigningRequest, metadata: {name: "x-${ID}"}}
    show: [reason]
