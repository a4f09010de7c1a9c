cases:
- name: strategic-merge-patch
  about: the result is converted instead of parsed, so a whole float is an integer and a large integer wraps around
  steps:
  - &deployment
    do: POST /apis/apps/v1/namespaces/default/deployments
    body:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: "x-${ID}"}
      spec:
        selector: {matchLabels: {app: shop}}
        template:
          metadata: {labels: {app: shop}}
          spec: {containers: [{name: app, image: app, ports: [{containerPort: 80}]}]}
    show: none
  - &strategic
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}?dryRun=All
    type: application/strategic-merge-patch+json
    raw: '{"spec":{"replicas":3.0}}'
    show: [spec.replicas, message]
  - {<<: *strategic, raw: '{"spec":{"replicas":3.5}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":1e1}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":-0.0}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":-1.0}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":4294967301}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":2147483648}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":4294967301.0}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":1e30}}'}
  - {<<: *strategic, raw: '{"spec":{"replicas":3.0},"metadata":{"generation":1.0}}', show: [metadata.generation]}
  - {<<: *strategic, raw: '{"metadata":{"labels":{"a":1.0}}}'}
  - <<: *strategic
    raw: '{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":7.0}}}}'
    show: [spec.template.spec.terminationGracePeriodSeconds]
  - <<: *strategic
    raw: '{"spec":{"template":{"spec":{"activeDeadlineSeconds":1e30}}}}'
  - &surge
    <<: *strategic
    raw: '{"spec":{"strategy":{"rollingUpdate":{"maxSurge":2.0}}}}'
    show: [spec.strategy, message]
  - {<<: *surge, raw: '{"spec":{"strategy":{"rollingUpdate":{"maxSurge":2.5}}}}'}
  - {<<: *surge, raw: '{"spec":{"strategy":{"rollingUpdate":{"maxSurge":4294967301}}}}'}
  - &container
    <<: *strategic
    raw: '{"spec":{"template":{"spec":{"containers":[{"name":"app","resources":{"limits":{"cpu":2.0,"memory":1e9}}}]}}}}'
    show: [spec.template.spec.containers]
  - <<: *container
    raw: '{"spec":{"template":{"spec":{"containers":[{"name":"app","ports":[{"containerPort":81.0}]}]}}}}'
  - <<: *container
    raw: '{"spec":{"template":{"spec":{"containers":[{"name":"app","ports":[{"containerPort":80.0,"name":"a"}]}]}}}}'
  - <<: *container
    raw: '{"spec":{"template":{"spec":{"containers":[{"name":"app","ports":[{"containerPort":80.0,"$patch":"delete"}]}]}}}}'
  - <<: *container
    raw: '{"spec":{"template":{"spec":{"containers":[{"name":"app","$setElementOrder/ports":[{"containerPort":80.0},{"containerPort":81.0}],"ports":[{"containerPort":81.0}]}]}}}}'
  - <<: *strategic
    raw: '{"spec":{"template":{"spec":{"securityContext":{"supplementalGroups":[1.0,2]}}}}}'
    show: [spec.template.spec.securityContext]
  - <<: *strategic
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
  - <<: *strategic
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/status?dryRun=All
    raw: '{"status":{"replicas":2.0,"observedGeneration":1.0}}'
    show: [status]
  - &delete
    do: DELETE /apis/apps/v1/namespaces/default/deployments/x-${ID}
    show: none
- name: other-patches
  about: the result of a merge patch or a JSON patch is parsed, so a whole float is no integer
  steps:
  - *deployment
  - {<<: *strategic, type: application/merge-patch+json, elide: 'Invalid value: ".*": '}
  - <<: *strategic
    type: application/json-patch+json
    raw: '[{"op":"replace","path":"/spec/replicas","value":3.0}]'
    elide: 'Invalid value: ".*": '
  - <<: *strategic
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
    type: application/merge-patch+json
    elide: 'Invalid value: ".*": '
  - do: PUT /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
    raw: '{"metadata":{"name":"x-${ID}"},"spec":{"replicas":3.0}}'
  - do: PUT /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All
    type: application/yaml
    raw: '{metadata: {name: "x-${ID}"}, spec: {replicas: 3.0}}'
    show: [spec, message]
  - do: DELETE /apis/apps/v1/namespaces/default/deployments/x-${ID}?dryRun=All
    raw: '{"gracePeriodSeconds":3.0}'
  - *delete
- name: apply
  about: the result of a server-side apply is converted too
  managedFields: true
  steps:
  - *deployment
  - &apply
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}?dryRun=All&fieldManager=a&force=true
    type: application/apply-patch+yaml
    raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":3.0}}'
    show: [spec.replicas, message]
  - {<<: *apply, raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":3.5}}'}
  - {<<: *apply, raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":4294967301}}'}
  - {<<: *apply, raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":2147483648}}'}
  - {<<: *apply, raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":1e30}}'}
  - <<: *apply
    raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"strategy":{"rollingUpdate":{"maxSurge":2.0}}}}'
    show: [spec.strategy, message]
  - <<: *apply
    raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"strategy":{"rollingUpdate":{"maxSurge":4294967301}}}}'
  - <<: *apply
    raw: '{"apiVersion":"apps/v1","kind":"Deployment","spec":{"template":{"spec":{"containers":[{"name":"app","ports":[{"containerPort":80.0,"name":"a"}]}]}}}}'
    show: [spec.template.spec.containers, metadata.managedFields.0.fieldsV1]
  - <<: *apply
    do: PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/scale?dryRun=All&fieldManager=a&force=true
    raw: '{"apiVersion":"autoscaling/v1","kind":"Scale","spec":{"replicas":4294967301}}'
  - *delete
- name: custom-resources
  about: whole floats in a CRD, in a custom resource, in its metadata and in its Scale
  steps:
  - &crd
    do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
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
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec:
                  type: object
                  properties:
                    pots: {type: integer, format: int32, x-kubernetes-validations: [{rule: self % 2 == 1}]}
                    port: {x-kubernetes-int-or-string: true}
                    template: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
    show: none
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kilns.${ID}.example.com?dryRun=All
    type: application/strategic-merge-patch+json
    raw: >-
      {"spec":{"versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object",
      "properties":{"a":{"type":"array","maxItems":3.0,"items":{"type":"string","maxLength":4.0}},
      "b":{"type":"object","additionalProperties":{"type":"integer","default":5.0,"maximum":6,"minLength":1.0}}}}}}]}}
    show: [spec.versions]
  - do: POST /apis/${ID}.example.com/v1/kilns
    raw: '{"apiVersion":"${ID}.example.com/v1","kind":"Kiln","metadata":{"name":"a","generation":1.0},"spec":{"pots":1}}'
    show: [spec, metadata.generation, message]
  - &merge
    do: PATCH /apis/${ID}.example.com/v1/kilns/a?dryRun=All
    type: application/merge-patch+json
    raw: '{"spec":{"pots":3.0}}'
    show: [spec, metadata.generation, message]
  - {<<: *merge, raw: '{"spec":{"pots":1.0}}'}
  - {<<: *merge, raw: '{"spec":{"port":80.0}}'}
  - {<<: *merge, raw: '{"metadata":{"generation":1.0}}'}
  - {<<: *merge, raw: '{"spec":{"template":{"apiVersion":"v1","kind":"Pod","metadata":{"generation":2.0}}}}'}
  - <<: *merge
    do: PATCH /apis/${ID}.example.com/v1/kilns/a/scale?dryRun=All
    raw: '{"spec":{"replicas":3.0}}'
    elide: 'Invalid value: ".*": '
  - &scale
    do: PATCH /apis/${ID}.example.com/v1/kilns/a/scale?dryRun=All&fieldManager=a&force=true
    type: application/apply-patch+yaml
    raw: '{"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"a"},"spec":{"replicas":3.0}}'
    show: [spec, message]
  - {<<: *scale, raw: '{"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"a"},"spec":{"replicas":4294967301}}'}
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kilns.${ID}.example.com
    show: none
- name: mutating-webhook
  about: the result of a webhook's patch is parsed
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations
    body:
      metadata: {name: "${ID}"}
      webhooks:
      - name: float.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        objectSelector: {matchLabels: {case: "${ID}"}}
        clientConfig: {url: "${WEBHOOK}/admit/set/spec.terminationGracePeriodSeconds/3.0", caBundle: "${CA_BUNDLE}"}
        rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
    show: none
  - do: POST /api/v1/namespaces/default/pods?dryRun=All
    body:
      metadata: {name: "x-${ID}", labels: {case: "${ID}"}}
      spec: {containers: [{name: app, image: app}]}
    show: [spec.terminationGracePeriodSeconds]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/${ID}
    show: none
- name: bytes-as-an-array
  about: the bytes of a Secret may be an array of numbers, as Rust's serde writes them
  steps:
  - &secret
    do: POST /api/v1/namespaces/default/secrets?dryRun=All
    raw: '{"metadata":{"name":"x-${ID}"},"data":{"a":[1,255,null],"b":[]}}'
    show: [data, reason]
  - {<<: *secret, raw: '{"metadata":{"name":"x-${ID}"},"data":{"a":[256]}}'}
  - {<<: *secret, raw: '{"metadata":{"name":"x-${ID}"},"data":{"a":[1.0]}}'}
  - {<<: *secret, raw: '{"metadata":{"name":"x-${ID}"},"data":{"a":["a"]}}'}
  - {<<: *secret, do: POST /api/v1/namespaces/default/secrets}
  - <<: *secret
    do: PATCH /api/v1/namespaces/default/secrets/x-${ID}
    type: application/strategic-merge-patch+json
    raw: '{"data":{"a":[1.0,2,300]}}'
  - <<: *secret
    do: PATCH /api/v1/namespaces/default/secrets/x-${ID}?fieldManager=a&force=true
    type: application/apply-patch+yaml
    raw: '{"apiVersion":"v1","kind":"Secret","data":{"a":[1]}}'
  - do: DELETE /api/v1/namespaces/default/secrets/x-${ID}
    show: none
