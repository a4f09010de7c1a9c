cases:
- name: standard-variables
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: object.spec.replicas < 5 && oldObject.metadata.labels.a == object.metadata.namespace}, {expression: request.name == namespaceObject.metadata.name}, {expression: authorizer.requestResource.check('get').allowed()}, {expression: object == oldObject || oldObject == null}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: undefined-field
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: '!has(object.spec.replica) || object.spec.replica < 5'}, {expression: 'true', messageExpression: '''x'' + string(object.spec.nope)'}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: wrong-types
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: object.spec.replicas > '1'}, {expression: object.metadata.creationTimestamp == 'x'}, {expression: object.spec.replicas == 1.0}, {expression: 'true', messageExpression: '''x'' + object.spec.replicas'}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: special-types
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: 'object.spec.template.spec.containers.all(c, c.resources.limits.cpu == ''1'')'}, {expression: 'object.spec.template.spec.containers.all(c, has(c.resources.requests))'}, {expression: object.spec.strategy.rollingUpdate.maxSurge == 1}, {expression: 'object.metadata.managedFields.all(m, has(m.fieldsV1.x))'}, {expression: 'object.spec.template.spec.containers.all(c, c.livenessProbe.httpGet.port == 1)'}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: several-kinds
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [statefulsets, daemonsets, deployments/scale]}, {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods, secrets]}]}, validations: [{expression: object.spec.replicas > 1}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: at-most-ten-kinds
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: ['', apps, batch], apiVersions: [v1], operations: [CREATE], resources: [pods, secrets, services, configmaps, nodes, namespaces, endpoints, events, limitranges, deployments, jobs, daemonsets]}]}, validations: [{expression: object.nope == 1}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: wildcards
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: ['*'], apiVersions: [v1], operations: [CREATE], resources: [pods]}, {apiGroups: [''], apiVersions: ['*'], operations: [CREATE], resources: [pods]}, {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: ['*']}, {apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [unknowns]}]}, validations: [{expression: object.nope == 1}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: singular-resource
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pod]}]}, validations: [{expression: object.nope == 1}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: recursive-type
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apiextensions.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [customresourcedefinitions]}]}, validations: [{expression: object.spec.nope == 1}, {expression: 'object.spec.versions.all(v, v.schema.openAPIV3Schema.properties.spec.type == ''x'')'}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: params
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: params.data.a == 'b'}, {expression: params.spec.a == 1}], paramKind: {apiVersion: v1, kind: ConfigMap}}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: unknown-params
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: params.spec.a == 1}], paramKind: {apiVersion: example.com/v1, kind: Unknown}}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: variables
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: variables.n == 'x'}, {expression: variables.bad == 1}, {expression: variables.spec.nope == 1}, {expression: 'variables.cs.all(c, c.nope == 1)'}], variables: [{name: n, expression: object.spec.replicas}, {name: bad, expression: object.nope}, {name: spec, expression: object.spec}, {name: cs, expression: object.spec.template.spec.containers}], matchConditions: [{name: m, expression: object.nope == 1}], auditAnnotations: [{key: k, valueExpression: string(object.nope)}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: object-in-message
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}, validations: [{expression: object.spec == 1}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
    elide: Deployment[0-9]*[.]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
- name: custom-resource
  steps:
  - do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    body: {metadata: {name: 'widgets.g${ID}.example.com'}, spec: {group: 'g${ID}.example.com', scope: Namespaced, names: {plural: widgets, kind: Widget}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type: integer}, port: {x-kubernetes-int-or-string: true}, free: {type: object, x-kubernetes-preserve-unknown-fields: true}, any: {x-kubernetes-preserve-unknown-fields: true}, a-b: {type: string}, namespace: {type: string}, inner: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}}}}}}}]}}
    show: none
  - sleep: 1
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies
    body: {metadata: {name: 'p${ID}'}, spec: {matchConstraints: {resourceRules: [{apiGroups: ['g${ID}.example.com'], apiVersions: [v1], operations: [CREATE], resources: [widgets]}]}, validations: [{expression: object.spec.size > 0 && object.metadata.labels.a == object.kind}, {expression: object.spec.sise > 0}, {expression: object.spec.port == 1}, {expression: object.spec.free.x == 1}, {expression: object.spec.any == 1}, {expression: object.spec.a__dash__b == object.spec.namespace}, {expression: object.spec.inner.metadata.labels.a == object.spec.inner.kind}]}}
    show: none
  - do: GET /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    until: {path: status.observedGeneration, equals: 1}
    show: [status]
  - do: DELETE /apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p${ID}
    show: none
