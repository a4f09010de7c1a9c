# What Kubernetes 1.38 has changed for pods.
since: "1.38"
cases:
- name: probes-and-signals
  steps:
  - do: &try POST /api/v1/namespaces/default/pods?dryRun=All
    body:
      metadata: &meta {name: "p-${ID}"}
      spec:
        os: {name: linux}
        automountServiceAccountToken: false
        containers:
        - &probed
          name: app
          image: app
          lifecycle: {stopSignal: SIGRTMIN+1, preStop: {httpGet: {port: 80}}}
          livenessProbe: {httpGet: {port: 80, protocol: HTTP2}}
          readinessProbe: {httpGet: {port: 80}}
          startupProbe: {grpc: {port: 80, mode: TLS}}
    show: [spec.containers]
  - do: POST /api/v1/namespaces/default/podtemplates?dryRun=All
    body: {metadata: *meta, template: {spec: {os: {name: linux}, containers: [*probed]}}}
    show: [template.spec.containers]
  - do: *try
    body:
      metadata: *meta
      spec:
        os: {name: linux}
        containers:
        - name: app
          image: app
          lifecycle: {stopSignal: TERM, preStop: {httpGet: {port: 80, protocol: HTTP3}}}
          livenessProbe: {httpGet: {port: 80, protocol: HTTP2, scheme: HTTPS, host: a}}
          readinessProbe: {httpGet: {port: 80, protocol: HTTP2, host: a}}
          startupProbe: {grpc: {port: 80, mode: ""}}
  - do: *try
    body: {metadata: *meta, spec: {os: {name: windows}, containers: [*probed]}}
- name: volume-owners
  steps:
  - do: *try
    body:
      metadata: *meta
      spec:
        automountServiceAccountToken: false
        containers: &containers [{name: app, image: app}]
        volumes:
        - {name: a, emptyDir: {mode: 1023}}
        - {name: b, secret: {secretName: a, defaultUser: 1000, items: [{key: a, path: a, user: 0}]}}
    show: [spec.volumes]
  - do: *try
    body:
      metadata: *meta
      spec:
        containers: *containers
        volumes:
        - {name: a, emptyDir: {mode: 1024}}
        - {name: b, secret: {secretName: a, defaultUser: -1, items: &keys [{key: a, path: a, user: 2147483648}]}}
        - {name: c, configMap: {name: a, defaultUser: -1, items: *keys}}
        - {name: d, downwardAPI: {defaultUser: -1, items: &files [{path: b, user: -2, fieldRef: {fieldPath: metadata.name}}]}}
        - name: e
          projected:
            defaultUser: -1
            sources:
            - secret: {name: a, items: *keys}
            - downwardAPI: {items: *files}
            - serviceAccountToken: {path: c, user: -1}
            - clusterTrustBundle: {name: a, path: d, user: -1}
            - podCertificate: {signerName: example.com/a, keyType: MLDSA44, keyPath: e, user: -1}
- name: alpha-fields
  steps:
  - do: *try
    body:
      metadata: *meta
      spec:
        podNetwork: Default
        overhead: {}
        automountServiceAccountToken: false
        containers: [{name: app, image: app, hostCgroupNamespace: true, securityContext: {cgroupOptions: {mountMode: ReadOnly}}}]
    show: [spec]
  - do: *try
    body: {metadata: *meta, spec: {podNetwork: Isolated, containers: *containers}}
  - do: *try
    body: {metadata: *meta, spec: {podNetwork: Other, runtimeClassName: "", containers: *containers}}
  - do: *try
    body:
      metadata: *meta
      spec:
        containers: *containers
        securityContext: {seccompProfile: {type: RuntimeDefault, oci: &oci {ref: "example.com/a@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}}}
  - do: *try
    body: {metadata: *meta, spec: {containers: *containers, securityContext: {seccompProfile: {type: OCI, oci: *oci}}}}
  - do: *try
    body: {metadata: *meta, spec: {containers: *containers, securityContext: {seccompProfile: {type: OCI}}}}
  - do: *try
    body:
      metadata: *meta
      spec:
        resources: {limits: {pids: 2000}, requests: {pids: 2000}}
        containers: [{name: app, image: app, resources: {limits: {swap: 1Gi}}}]
  - do: POST /api/v1/namespaces/default/limitranges?dryRun=All
    body: {metadata: *meta, spec: {limits: [{type: Pod, max: {pids: 2000}}]}}
- name: pod-level-limits
  steps:
  - do: *try
    body:
      metadata: *meta
      spec:
        resources: {limits: {cpu: 1}}
        containers: *containers
        initContainers: [{name: init, image: app, resources: {limits: {cpu: 2}, requests: {cpu: 1}}}]
  - do: *try
    body:
      metadata: *meta
      spec:
        resources: {requests: {cpu: 1, memory: 1Gi}}
        containers:
        - {name: a, image: app, resources: {limits: {cpu: 1, memory: 1Mi}}}
        - {name: b, image: app, resources: {limits: {cpu: 0, memory: 1Mi}}}
    show: [spec.resources]
- name: resize-volumes
  steps:
  - do: &create POST /api/v1/namespaces/default/pods
    body:
      metadata: *meta
      spec:
        automountServiceAccountToken: false
        containers: [{name: app, image: app, resources: {limits: {cpu: 1}}}]
        volumes: [{name: a, emptyDir: {medium: Memory}}, {name: b, emptyDir: {sizeLimit: 1Gi}}]
    show: none
  - do: PATCH /api/v1/namespaces/default/pods/p-${ID}/status
    type: &strategic application/strategic-merge-patch+json
    body: {status: {containerStatuses: [{name: app, state: {running: {}}}, {name: debug}]}}
    show: none
  - {do: &resize "PATCH /api/v1/namespaces/default/pods/p-${ID}/resize", type: *strategic, body: {spec: {volumes: [{name: a, emptyDir: {sizeLimit: 1Gi}}]}}, show: [spec.volumes, metadata.generation]}
  - {do: *resize, type: *strategic, body: {spec: {volumes: [{name: b, emptyDir: {sizeLimit: 1024Mi}}]}}, show: [spec.volumes, metadata.generation]}
  - {do: *resize, type: *strategic, body: {spec: {volumes: [{name: b, emptyDir: {sizeLimit: 2Gi}}, {name: a, emptyDir: {mode: 1}}]}}}
  - {do: *resize, type: *strategic, body: {spec: {volumes: [{name: a, emptyDir: {mode: 1}}], containers: [{name: app, resources: {limits: {ephemeral-storage: 1Gi}}}]}}}
  - {do: *resize, type: *strategic, body: {spec: {volumes: [{name: c}]}}}
  - {do: *resize, type: application/json-patch+json, body: [{op: replace, path: /spec/volumes/0/name, value: c}]}
  - {do: *resize, type: *strategic, body: {spec: {containers: [{name: app, resources: {limits: {cpu: null, ephemeral-storage: 1Gi}}}]}}}
  - do: PATCH /api/v1/namespaces/default/pods/p-${ID}/ephemeralcontainers
    type: *strategic
    body: {spec: {ephemeralContainers: [{name: debug, image: app}]}}
  - do: PATCH /api/v1/namespaces/default/pods/p-${ID}
    type: *strategic
    body: {spec: {hostname: a}}
    elide: (?s)\n@@.*
- name: resize-on-a-node
  steps:
  - {do: POST /api/v1/nodes, body: {metadata: *meta, status: {capacity: {cpu: 1}}}, show: none}
  - do: *create
    body:
      metadata: *meta
      spec:
        nodeName: p-${ID}
        automountServiceAccountToken: false
        containers: [{name: app, image: app, resources: {requests: {cpu: 2}, limits: {cpu: 3}}}]
        volumes: [{name: a, emptyDir: {medium: Memory}}]
    show: none
  - {do: *resize, type: *strategic, body: {spec: {containers: [{name: app, resources: {limits: {cpu: 4}}}]}}, show: [metadata.generation, message]}
  - {do: *resize, type: *strategic, body: {spec: {containers: [{name: app, resources: {requests: {cpu: 3}}}]}}}
  - {do: *resize, type: *strategic, body: {spec: {volumes: [{name: a, emptyDir: {sizeLimit: 1Gi}}]}}}
  - {do: "DELETE /api/v1/nodes/p-${ID}", show: none}
- name: limit-range-allows-unchanged-amounts
  steps:
  - {do: POST /api/v1/namespaces, body: {metadata: *meta}, show: none}
  - {do: "POST /api/v1/namespaces/p-${ID}/serviceaccounts", body: {metadata: {name: app}}, show: none}
  - do: POST /api/v1/namespaces/p-${ID}/pods
    body: {metadata: {name: a}, spec: {serviceAccountName: app, containers: [{name: app, image: app, resources: {requests: {cpu: 2, memory: 1Mi}, limits: {cpu: 3}}}]}}
    show: none
  - do: POST /api/v1/namespaces/p-${ID}/persistentvolumeclaims
    body: {metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}
    show: none
  - do: POST /api/v1/namespaces/p-${ID}/limitranges
    body: {metadata: {name: a}, spec: {limits: [{type: Container, max: {cpu: 1}}, {type: Pod, max: {cpu: 1}}, {type: PersistentVolumeClaim, max: {storage: 1Gi}}]}}
    show: none
  - sleep: 0.5
  - {do: &limited "PATCH /api/v1/namespaces/p-${ID}/pods/a/resize", type: *strategic, body: {spec: {containers: [{name: app, resources: {requests: {memory: 2Mi}}}]}}, show: [metadata.generation, message]}
  - {do: *limited, type: *strategic, body: {spec: {containers: [{name: app, resources: {requests: {cpu: 1}}}]}}}
  - {do: "PATCH /api/v1/namespaces/p-${ID}/persistentvolumeclaims/a", type: *strategic, body: {metadata: {labels: {a: b}}}, show: [metadata.labels, message]}
- name: quota-of-pod-level-resources
  steps:
  - {do: POST /api/v1/namespaces, body: {metadata: *meta}, show: none}
  - {do: "POST /api/v1/namespaces/p-${ID}/serviceaccounts", body: {metadata: {name: app}}, show: none}
  - {do: "POST /api/v1/namespaces/p-${ID}/resourcequotas", body: {metadata: {name: a}, spec: {hard: &hard {cpu: 9, limits.cpu: 1, limits.memory: 1Gi}}}, show: none}
  - do: PATCH /api/v1/namespaces/p-${ID}/resourcequotas/a/status
    type: *strategic
    body: {status: {hard: *hard, used: {cpu: 0, limits.cpu: 0, limits.memory: 0}}}
    show: none
  - sleep: 0.5
  - do: &charged POST /api/v1/namespaces/p-${ID}/pods?dryRun=All
    body: {metadata: {name: a}, spec: {serviceAccountName: app, resources: {limits: {cpu: 1}}, containers: *containers}}
  - do: *charged
    body:
      metadata: {name: a}
      spec:
        serviceAccountName: app
        containers:
        - {name: a, image: app, resources: {limits: {cpu: 2, memory: 1Mi}}}
        - {name: b, image: app, resources: {limits: {cpu: 0, memory: 1Mi}}}
    show: [message]
