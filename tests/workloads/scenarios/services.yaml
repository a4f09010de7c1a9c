name: readiness
shows: A pod that stops being ready stays in its EndpointSlice, marked as not ready.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Service/web
    spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
  - create: Pod/a
    pod: {labels: {app: web}}
  - create: Pod/b
    pod: {labels: {app: web}}
  - check: both pods are ready endpoints
  - fate: Pod/b
    to: fail
  - check: one endpoint is not ready
  - delete: Pod/b
  - check: one endpoint remains
---
name: change-selector
shows: Endpoints follow the selector of a Service and the labels of pods, and go with the Service.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/blue
  - create: Pod/green
  - create: Service/web
    spec: {selector: {app: blue}, ports: [{port: 80}]}
  - check: the blue pod is the endpoint
  - patch: Service/web
    spec: {selector: {app: green}}
  - check: the green pod is the endpoint
  - patch: Pod/blue
    pod: {labels: {app: green}}
  - check: both pods are endpoints
  - delete: Service/web
  - check: nothing remains
---
name: publish-not-ready
shows: With publishNotReadyAddresses, a pod that is not ready is a ready endpoint that is not serving.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/db
    pod: {fate: fail}
  - create: Service/db
    spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}, ports: [{port: 5432}]}
  - check: the endpoint is ready
  - patch: Service/db
    spec: {publishNotReadyAddresses: false}
  - check: the endpoint is not ready
---
name: named-port
shows: A named target port is looked up in each pod.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/old
    pod: {labels: {app: web}, container: {ports: [{name: http, containerPort: 8080}]}}
  - create: Pod/new
    pod: {labels: {app: web}, container: {ports: [{name: http, containerPort: 9090}]}}
  - create: Service/web
    spec: {selector: {app: web}, ports: [{name: web, port: 80, targetPort: http}]}
  - check: each pod has its own port
---
name: named-port-missing
shows: A port whose name a pod does not declare, or declares for another protocol, is left out for that pod.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/both
    pod:
      labels: {app: dns}
      container: {ports: [{name: dns, containerPort: 53, protocol: UDP}, {name: metrics, containerPort: 9153}]}
  - create: Pod/tcp-only
    pod:
      labels: {app: dns}
      container: {ports: [{name: dns, containerPort: 53}, {name: metrics, containerPort: 9153}]}
  - create: Service/dns
    spec:
      selector: {app: dns}
      ports: [{name: dns, port: 53, protocol: UDP, targetPort: dns}, {name: metrics, port: 80, targetPort: metrics}]
  - check: one pod has both ports and the other has one
---
name: external-name
shows: An ExternalName Service gets no endpoints even if it has a selector.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/web
  - create: Service/alias
    spec: {type: ExternalName, externalName: example.com, selector: {app: web}, ports: [{port: 80}]}
  - create: Service/empty
    spec: {selector: {app: nothing}, ports: [{port: 80}]}
  - check: only the ordinary Service has objects, although they are empty
---
name: mirroring
shows: The Endpoints of a Service without a selector are mirrored.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Endpoints/db
    subsets: [{addresses: [{ip: 192.0.2.1}], notReadyAddresses: [{ip: 192.0.2.2}], ports: [{port: 5432}]}]
  - check: nothing is mirrored without a Service
  - create: Service/db
    spec: {ports: [{port: 5432}]}
  - check: both addresses are mirrored
  - patch: Endpoints/db
    metadata: {labels: {endpointslice.kubernetes.io/skip-mirror: "true"}}
  - check: the slice is gone
  - delete: Service/db
  - check: the Endpoints go with the Service
---
name: host-names
shows: The pods of a StatefulSet have host names in their headless Service, which needs no ports.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Service/db
    spec: {clusterIP: None, selector: {app: db}}
  - create: Service/other
    spec: {selector: {app: db}, ports: [{port: 80}]}
  - create: StatefulSet/db
    spec: {replicas: 2, serviceName: db}
  - check: only the headless Service has host names
---
name: unusable-pods
shows: Pods that are pending, finished or without the named port are not usable endpoints.
compare: [EndpointSlice, Endpoints]
steps:
  - {create: Pod/waiting, pod: {labels: {app: web}, fate: pending}}
  - {create: Pod/done, pod: {labels: {app: web}, restartPolicy: Never}}
  - {create: Pod/portless, pod: {labels: {app: web}}}
  - create: Service/web
    spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
  - check: one endpoint has no ports
---
name: selector-removed
shows: Removing the selector of a Service leaves its endpoints as they were.
compare: [EndpointSlice, Endpoints]
steps:
  - create: Pod/web
  - create: Service/web
    spec: {selector: {app: web}, ports: [{port: 80}]}
  - check: the pod is an endpoint
  - patch: Service/web
    spec: {selector: null}
  - check: the Endpoints are mirrored too
