cases:
- name: selectors
  steps:
  - do: POST /apis/resource.k8s.io/v1/deviceclasses?dryRun=All
    body:
      metadata: {name: "c-${ID}"}
      spec:
        selectors:
        - cel: {expression: 'device.attributes["gpu.example.com"].healthy'}
        - cel: {expression: 'device.capacity["gpu.example.com"].memory.compareTo(quantity("1Gi")) > 0'}
        - cel: {expression: 'cel.bind(gpu, device.attributes["gpu.example.com"], gpu.version.isGreaterThan(semver("1.0.0")))'}
  - do: POST /apis/resource.k8s.io/v1/deviceclasses
    body:
      metadata: {name: "c-${ID}"}
      spec:
        selectors:
        - {}
        - cel: {expression: device.driver}
        - cel: {expression: device.allowMultipleAllocations}
        - cel: {expression: "device.attributes.all(a, device.attributes.all(b, device.attributes.all(c, device.attributes.all(d, a == d))))"}
        config: [{}, {opaque: {driver: Not_A_Driver, parameters: [1]}}, {opaque: {driver: a}}]
- name: invalid-claim
  steps:
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims
    body:
      metadata: {name: "c-${ID}"}
      spec:
        devices:
          requests:
          - {name: r, exactly: {count: -1}}
          - {name: r, exactly: {deviceClassName: a, allocationMode: All, count: 2}}
          - {name: none}
          - {name: both, exactly: {deviceClassName: a}, firstAvailable: [{name: a, deviceClassName: a}]}
          - {name: list, firstAvailable: [{name: a, deviceClassName: a, allocationMode: Some}, {name: a}]}
          constraints: [{requests: [r, list/a, list/b, r], matchAttribute: card}, {matchAttribute: example.com/1}]
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaimtemplates
    body:
      metadata: {name: "t-${ID}"}
      spec: {metadata: {name: a}, spec: {devices: {requests: [{name: r, exactly: {}}]}}}
- name: admin-access
  steps:
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaimtemplates
    body:
      metadata: {name: "t-${ID}"}
      spec: {spec: &admin {devices: {requests: [{name: r, exactly: {deviceClassName: a, adminAccess: true}}]}}}
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims
    body: {metadata: {name: "c-${ID}"}, spec: *admin}
  - do: POST /api/v1/namespaces
    body: {metadata: {name: "n-${ID}", labels: {resource.kubernetes.io/admin-access: "true"}}}
    show: none
  - do: POST /apis/resource.k8s.io/v1/namespaces/n-${ID}/resourceclaims
    body: {metadata: {name: "c-${ID}"}, spec: *admin}
- name: claim-status
  steps:
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims
    body: {metadata: {name: "c-${ID}"}, spec: {devices: {requests: [{name: r, exactly: {deviceClassName: a}}]}}}
  - do: &status PATCH /apis/resource.k8s.io/v1/namespaces/default/resourceclaims/c-${ID}/status
    type: application/merge-patch+json
    body: {status: {reservedFor: [{resource: pods, name: a}]}}
  - do: *status
    type: application/merge-patch+json
    body: {status: {allocation: {devices: {results: [{request: other, driver: a, pool: "", device: A}]}}}}
  - do: *status
    type: application/merge-patch+json
    body: {status: {allocation: {devices: {results: [{request: r, driver: a, pool: p, device: d, adminAccess: true}]}}}}
  - do: *status
    type: application/merge-patch+json
    body:
      status:
        allocation: {devices: {results: [{request: r, driver: a, pool: p, device: d}]}}
        devices: [{driver: a, pool: p, device: d, networkData: {ips: [10.0.0.1/24]}}]
  - do: *status
    type: application/merge-patch+json
    body: {status: {allocation: {devices: {results: [{request: r, driver: a, pool: p, device: other}]}}}}
    show: [details.causes.0.field]
  - do: *status
    type: application/merge-patch+json
    body: {status: {allocation: null}}
  - do: PATCH /apis/resource.k8s.io/v1/namespaces/default/resourceclaims/c-${ID}
    type: application/merge-patch+json
    body: {spec: {devices: {requests: []}}}
    show: [details.causes.0.field]
- name: invalid-slice
  steps:
  - do: POST /apis/resource.k8s.io/v1/resourceslices
    body:
      metadata: {name: "s-${ID}"}
      spec:
        driver: gpu.example.com
        pool: {name: a/B, generation: -1}
        nodeName: node
        allNodes: true
        devices:
        - {name: a, attributes: {version: {version: "1.2"}, empty: {}, not-an-identifier: {int: 1}}}
        - {name: a}
