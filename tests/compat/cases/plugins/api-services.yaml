cases:
- name: availability
  alone: true
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /apis/apiregistration.k8s.io/v1/apiservices
    body: {metadata: {name: 'v1.g${ID}.example.com'}, spec: {group: 'g${ID}.example.com', version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: 'n${ID}', name: api}}}
    show: [status]
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: ServiceNotFound}
    show: [status]
  - do: POST /api/v1/namespaces/n${ID}/services
    body: {metadata: {name: api}, spec: {ports: [{name: https, port: 80}]}}
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: ServicePortError}
    show: [status]
  - do: PATCH /api/v1/namespaces/n${ID}/services/api
    body: {spec: {ports: [{name: https, port: 443}]}}
    type: application/merge-patch+json
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: EndpointsNotFound}
    show: [status]
  - do: POST /apis/discovery.k8s.io/v1/namespaces/n${ID}/endpointslices
    body: {metadata: {name: api, labels: {kubernetes.io/service-name: api}}, addressType: IPv4, ports: [{name: https, port: 443}], endpoints: [{addresses: [10.1.0.1], conditions: {ready: false}}]}
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: MissingEndpoints}
    show: [status]
  - do: PATCH /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    body: {spec: {service: null, insecureSkipTLSVerify: null}}
    type: application/merge-patch+json
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: Local}
    show: [status]
  - do: DELETE /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: none
  - do: GET /apis/g${ID}.example.com/v1
    until: {status: 404}
- name: discovery
  alone: true
  steps:
  - do: POST /apis/apiregistration.k8s.io/v1/apiservices
    body: {metadata: {name: 'v1.g${ID}.example.com'}, spec: {group: 'g${ID}.example.com', version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: 'n${ID}', name: api}}}
    show: [status]
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: ServiceNotFound}
    show: [status]
  - do: GET /apis/g${ID}.example.com/v1
    until: {status: 503}
    headersShown: [Content-Type]
  - do: GET /apis/g${ID}.example.com
  - do: GET /apis/g${ID}.example.com/v1/namespaces/default/things
  - do: POST /apis/g${ID}.example.com/v1/things
    body: {}
  - do: GET /apis/g${ID}.example.com/v2
  - do: GET /apis
    show: [groups.-1]
  - do: GET /apis
    accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList
    until: {path: items.-1.metadata.name, equals: 'g${ID}.example.com'}
    show: [items.-1]
  - do: DELETE /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: none
  - do: GET /apis/g${ID}.example.com/v1
    until: {status: 404}
- name: namespace-deletion
  alone: true
  steps:
  - do: POST /api/v1/namespaces
    body: {metadata: {name: 'n${ID}'}}
    show: none
  - do: POST /api/v1/namespaces/n${ID}/configmaps
    body: {metadata: {name: a}}
    show: none
  - do: POST /apis/apiregistration.k8s.io/v1/apiservices
    body: {metadata: {name: 'v1.g${ID}.example.com'}, spec: {group: 'g${ID}.example.com', version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: 'n${ID}', name: api}}}
    show: [status]
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: status.conditions.0.reason, equals: ServiceNotFound}
    show: [status]
  - do: DELETE /api/v1/namespaces/n${ID}
    show: none
  - do: GET /api/v1/namespaces/n${ID}
    until: {path: status.conditions.0.reason, equals: DiscoveryFailed}
    show: [spec, status]
  - do: GET /api/v1/namespaces/n${ID}/configmaps/a
    show: none
  - do: DELETE /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: none
  - do: GET /apis/g${ID}.example.com/v1
    until: {status: 404}
  - do: GET /api/v1/namespaces/n${ID}
    until: {status: 404}
    show: none
- name: of-a-crd
  managedFields: true
  steps:
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: &kites
      metadata: {name: 'kites.g${ID}.example.com'}
      spec:
        group: 'g${ID}.example.com'
        scope: Cluster
        names: {plural: kites, kind: Kite}
        versions:
        - &v1 {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
        - {name: v2, served: false, storage: false, schema: {openAPIV3Schema: {type: object}}}
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {status: 200}
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v2.g${ID}.example.com
  # A changed spec is restored, and so is a deleted APIService.
  - do: PATCH /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    body: {metadata: {annotations: {a: b}}, spec: {versionPriority: 7}}
    type: application/merge-patch+json
    show: [spec]
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {path: spec.versionPriority, equals: 100}
    show: [metadata.annotations, spec]
  - do: DELETE /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {status: 200}
  # A version keeps its APIService for as long as any CRD serves it.
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body:
      metadata: {name: 'reels.g${ID}.example.com'}
      spec: {group: 'g${ID}.example.com', scope: Cluster, names: {plural: reels, kind: Reel}, versions: [*v1]}
    show: none
  - do: PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.g${ID}.example.com
    body: [{op: replace, path: /spec/versions/0/served, value: false}, {op: replace, path: /spec/versions/1/served, value: true}]
    type: application/json-patch+json
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v2.g${ID}.example.com
    until: {status: 200}
    show: [spec]
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: [spec]
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/reels.g${ID}.example.com
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {status: 404}
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.g${ID}.example.com
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v2.g${ID}.example.com
    until: {status: 404}
- name: of-a-crd-without-the-label
  steps:
  - do: POST /apis/apiregistration.k8s.io/v1/apiservices
    body: {metadata: {name: 'v1.g${ID}.example.com'}, spec: {group: 'g${ID}.example.com', version: v1, groupPriorityMinimum: 1, versionPriority: 1}}
    show: none
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: *kites
    show: none
  - sleep: 0.2
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: [metadata.labels, spec]
  - do: DELETE /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {status: 200}
    show: [metadata.labels, spec]
  - do: PATCH /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    body: {metadata: {labels: null}}
    type: application/merge-patch+json
    show: none
  - do: DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.g${ID}.example.com
    show: none
  - do: GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.g${ID}.example.com
    until: {status: 404}
  - sleep: 0.2
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    show: [spec]
  # With the label, an APIService that no CRD needs is deleted.
  - do: PATCH /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    body: {metadata: {labels: {kube-aggregator.kubernetes.io/automanaged: 'true'}}}
    type: application/merge-patch+json
    show: none
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.g${ID}.example.com
    until: {status: 404}
