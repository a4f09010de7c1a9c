# The server's flags are in scripts/compat/recorded.py.
cases:
- name: pod
  steps:
  - do: POST /api/v1/namespaces/default/pods?dryRun=All
    body:
      metadata: {name: "p-${ID}"}
      spec:
        hostnameOverride: host
        resources: {limits: {cpu: "1"}}
        volumes: [{name: env, emptyDir: {}}, {name: image, image: {reference: "data:1"}}]
        containers:
        - name: app
          image: app:1
          restartPolicy: Never
          restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
          lifecycle: {stopSignal: SIGUSR1}
          env: [{name: A, valueFrom: {fileKeyRef: {volumeName: env, path: a.env, key: A}}}]
          volumeMounts: [{name: image, mountPath: /data}]
    show: [spec, message]
  - do: POST /api/v1/namespaces/default/pods?dryRun=All
    body:
      metadata: {name: "p-${ID}"}
      spec:
        hostnameOverride: Not_A_Host
        volumes: [{name: image, image: {reference: "data:1"}}]
        containers: [{name: app, image: "app:1", restartPolicy: Never, lifecycle: {stopSignal: SIGUSR1}}]
    show: [spec, message]
- name: stateful-set
  steps:
  - do: POST /apis/apps/v1/namespaces/default/statefulsets?dryRun=All
    body:
      metadata: {name: "s-${ID}"}
      spec:
        selector: {matchLabels: {a: b}}
        updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
        template: {metadata: {labels: {a: b}}, spec: {hostnameOverride: host, containers: [{name: app, image: "app:1"}]}}
    show: [spec.updateStrategy, spec.template.spec.hostnameOverride]
- name: autoscaler
  steps:
  - do: POST /apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers?dryRun=All
    body:
      metadata: {name: "h-${ID}"}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, maxReplicas: 2, behavior: {scaleUp: {tolerance: 50m}}}
    show: [spec.behavior]
- name: service
  steps:
  - do: POST /api/v1/namespaces/default/services?dryRun=All
    body: {metadata: {name: "1-${ID}"}, spec: {clusterIP: None, externalIPs: [010.0.0.1]}}
    show: [metadata.name, message]
- name: device-class
  steps:
  - do: POST /apis/resource.k8s.io/v1/deviceclasses?dryRun=All
    body: {metadata: {name: "c-${ID}"}, spec: {extendedResourceName: example.com/widget}}
  - do: POST /apis/resource.k8s.io/v1/deviceclasses?dryRun=All
    body: {metadata: {name: "c-${ID}"}, spec: {extendedResourceName: widget}}
- name: resource-slice
  steps:
  - do: POST /apis/resource.k8s.io/v1/resourceslices?dryRun=All
    body:
      metadata: {name: "s-${ID}"}
      spec:
        driver: gpu.example.com
        pool: {name: pool, generation: 1, resourceSliceCount: 1}
        nodeName: node
        sharedCounters: [{name: card, counters: {memory: {value: 8Gi}}}]
        devices:
        - name: gpu
          allowMultipleAllocations: true
          capacity: {memory: {value: 8Gi, requestPolicy: {default: 2Gi, validRange: {min: 1Gi, step: 1Gi}}}}
          consumesCounters: [{counterSet: card, counters: {memory: {value: 8Gi}}}]
          taints: [{key: broken, effect: NoSchedule}]
          bindingConditions: [Attached]
          bindingFailureConditions: [Failed]
  - do: POST /apis/resource.k8s.io/v1/resourceslices?dryRun=All
    body:
      metadata: {name: "s-${ID}"}
      spec:
        driver: gpu.example.com
        pool: {name: pool, generation: 1, resourceSliceCount: 1}
        nodeName: node
        devices:
        - name: gpu
          nodeName: node
          capacity: {memory: {value: 8Gi, requestPolicy: {default: 2Gi}}}
          consumesCounters: [{counterSet: missing, counters: {memory: {value: 8Gi}}}]
          taints: [{key: broken, effect: Sometimes}]
          bindingConditions: [Attached]
          bindingFailureConditions: [Attached]
        - name: shared
          allowMultipleAllocations: true
          capacity:
            cores: {value: "8", requestPolicy: {default: "3", validValues: ["4", "2", "16"]}}
            memory: {value: "8", requestPolicy: {default: "1", validRange: {min: "2", max: "9", step: "2"}}}
- name: claim-tolerations
  about: Unlike the taints of a device, these are kept and validated even if their gate is off.
  steps:
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims?dryRun=All
    body:
      metadata: {name: "c-${ID}"}
      spec:
        devices:
          requests: [{name: a, exactly: {deviceClassName: gpu, tolerations: [{key: k}], capacity: {requests: {memory: 1Gi}}}}]
          constraints: [{distinctAttribute: example.com/card}]
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims?dryRun=All
    body:
      metadata: {name: "c-${ID}"}
      spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu, tolerations: [{operator: Exists, value: v}]}}], constraints: [{}]}}
- name: whole-double-in-a-mutating-policy
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicies
    body:
      metadata: {name: "p-${ID}"}
      spec:
        reinvocationPolicy: Never
        matchConstraints:
          objectSelector: {matchLabels: {case: "c-${ID}"}}
          resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
        mutations:
        - patchType: ApplyConfiguration
          applyConfiguration: {expression: "Object{spec: Object.spec{activeDeadlineSeconds: 2.0 * 1.5}}"}
        - patchType: JSONPatch
          jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/terminationGracePeriodSeconds', value: 4.0}]"}
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicybindings
    body: {metadata: {name: "p-${ID}"}, spec: {policyName: "p-${ID}"}}
    show: none
  - do: POST /api/v1/namespaces/default/pods?dryRun=All
    body: {metadata: {name: "c-${ID}", labels: {case: "c-${ID}"}}, spec: {containers: [{name: app, image: app}]}}
    until: {path: spec.terminationGracePeriodSeconds, equals: 4}
    show: [spec.activeDeadlineSeconds, spec.terminationGracePeriodSeconds]
