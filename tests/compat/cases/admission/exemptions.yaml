cases:
- name: policy-applies-to-webhook-configurations
  about: Of the admission kinds, policies skip only policies and bindings.
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body:
      metadata: {name: "p-${ID}"}
      spec:
        matchConstraints:
          objectSelector: {matchLabels: {case: "c-${ID}"}}
          resourceRules:
          - {apiGroups: [admissionregistration.k8s.io, authentication.k8s.io], apiVersions: [v1], operations: [CREATE], resources: ["*"]}
        validations: [{expression: "false"}]
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings
    body:
      metadata: {name: "p-${ID}"}
      spec: {policyName: "p-${ID}", validationActions: [Deny]}
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations?dryRun=All
    body:
      metadata: {name: "w-${ID}", labels: {case: "c-${ID}"}}
    until: {status: 422}
  - do: POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations
    body:
      metadata: {name: "w-${ID}", labels: {case: "c-${ID}"}}
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings?dryRun=All
    body:
      metadata: {name: "b-${ID}", labels: {case: "c-${ID}"}}
      spec: {policyName: missing, validationActions: [Deny]}
    show: none
  - do: POST /apis/authentication.k8s.io/v1/tokenreviews
    body:
      metadata: {labels: {case: "c-${ID}"}}
      spec: {token: unknown}
    show: none
- name: webhook-sees-reviews-but-not-its-configuration
  about: Webhooks are called for access reviews and token reviews, but for none of the admission kinds.
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
    body:
      metadata: {name: "w-${ID}"}
      webhooks:
      - name: check.${ID}.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        clientConfig: {url: "${WEBHOOK}/admit/deny", caBundle: "${CA_BUNDLE}"}
        matchConditions:
        - name: this-case
          expression: object.?spec.?user.orValue(object.?metadata.?labels.?case.orValue('')) == 'c-${ID}'
        rules:
        - apiGroups: [admissionregistration.k8s.io, authorization.k8s.io, authentication.k8s.io]
          apiVersions: [v1]
          operations: [CREATE]
          resources: ["*"]
    show: none
  - do: POST /apis/authorization.k8s.io/v1/subjectaccessreviews
    body:
      spec: {user: "c-${ID}", nonResourceAttributes: {path: /x, verb: get}}
    until: {status: 400}
  - do: POST /apis/authentication.k8s.io/v1/tokenreviews
    body:
      metadata: {labels: {case: "c-${ID}"}}
      spec: {token: unknown}
  - do: POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations?dryRun=All
    body:
      metadata: {name: "w-${ID}", labels: {case: "c-${ID}"}}
    show: none
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/w-${ID}
    show: none
