cases:
- name: extended-resources
  about: the devices of a claim also count under the names by which a pod requests them
  since: "1.36"
  steps:
  - &namespace
    do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - &class
    do: POST /apis/resource.k8s.io/v1/deviceclasses
    body: {metadata: {name: 'gpu${ID}'}, spec: {extendedResourceName: 'example.com/gpu${ID}'}}
    show: none
  - do: POST /apis/resource.k8s.io/v1/deviceclasses
    body: {metadata: {name: 'plain${ID}'}, spec: {}}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/resourcequotas
    body:
      metadata: {name: q}
      spec:
        hard: &hard
          requests.example.com/gpu${ID}: '2'
          requests.deviceclass.resource.kubernetes.io/gpu${ID}: '3'
          requests.deviceclass.resource.kubernetes.io/plain${ID}: '1'
    show: none
  - do: PATCH /api/v1/namespaces/n${ID}/resourcequotas/q/status
    type: application/merge-patch+json
    body:
      status:
        hard: *hard
        used:
          requests.example.com/gpu${ID}: '0'
          requests.deviceclass.resource.kubernetes.io/gpu${ID}: '0'
          requests.deviceclass.resource.kubernetes.io/plain${ID}: '0'
    show: none
  - sleep: 1
  - &claim
    do: POST /apis/resource.k8s.io/v1/namespaces/n${ID}/resourceclaims?dryRun=All
    body: {metadata: {name: a}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: 'gpu${ID}', count: 2}}]}}}
    show: [code, message]
  - <<: *claim
    body: {metadata: {name: a}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: 'gpu${ID}', count: 3}}]}}}
  - <<: *claim
    body: {metadata: {name: a}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: 'gpu${ID}', allocationMode: All}}]}}}
  - <<: *claim
    body: {metadata: {name: a}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: 'plain${ID}', count: 2}}]}}}
  - <<: *claim
    body: {metadata: {name: a}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: missing, count: 9}}]}}}
- name: claim-of-a-pod
  about: the first claim for a pod's extended resources counts only what the pod does not
  since: "1.36"
  steps:
  - *namespace
  - *class
  - do: GET /api/v1/namespaces/n${ID}/serviceaccounts/default
    until: {status: 200}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/pods
    body: {metadata: {name: p}, spec: {containers: [{name: c, image: i, resources: {limits: {'example.com/gpu${ID}': 2}}}]}}
    mask: {uid: metadata.uid}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/resourcequotas
    body: {metadata: {name: q}, spec: {hard: &two {'requests.example.com/gpu${ID}': '2'}}}
    show: none
  - do: PATCH /api/v1/namespaces/n${ID}/resourcequotas/q/status
    type: application/merge-patch+json
    body: {status: {hard: *two, used: *two}}
    show: none
  - sleep: 1
  - <<: *claim
    body:
      metadata: &owned
        name: a
        annotations: {resource.kubernetes.io/extended-resource-claim: 'true'}
        ownerReferences: [{apiVersion: v1, kind: Pod, name: p, uid: '${uid}', controller: true}]
      spec: {devices: {requests: [{name: a, exactly: {deviceClassName: 'gpu${ID}', count: 3}}]}}
  - <<: *claim
    body:
      metadata: {<<: *owned, annotations: {}}
      spec: &devices {devices: {requests: [{name: a, exactly: {deviceClassName: 'gpu${ID}', count: 2}}]}}
  - <<: *claim
    do: POST /apis/resource.k8s.io/v1/namespaces/n${ID}/resourceclaims
    body: {metadata: *owned, spec: *devices}
  - sleep: 1
  - &second
    <<: *claim
    body: {metadata: {<<: *owned, name: b}, spec: *devices}
  - do: PATCH /apis/resource.k8s.io/v1/namespaces/n${ID}/resourceclaims/a?dryRun=All
    type: application/merge-patch+json
    body: {metadata: {annotations: null}}
    show: [code, message]
  - do: PATCH /api/v1/namespaces/n${ID}/pods/p/status
    type: application/merge-patch+json
    body:
      status:
        extendedResourceClaimStatus:
          resourceClaimName: b
          requestMappings: [{containerName: c, resourceName: 'example.com/gpu${ID}', requestName: a}]
    show: [code, message]
  - do: DELETE /apis/resource.k8s.io/v1/namespaces/n${ID}/resourceclaims/a
    show: none
  - sleep: 1
  - *second
  - <<: *claim
    body: {metadata: *owned, spec: *devices}
