# What Kubernetes 1.38 has changed for kinds other than pods.
since: "1.38"
cases:
- name: stateful-set
  steps:
  - do: POST /apis/apps/v1/namespaces/default/statefulsets
    body:
      metadata: &meta {name: "x-${ID}"}
      spec:
        selector: &selector {matchLabels: {a: b}}
        template: &template {metadata: {labels: {a: b}}, spec: {containers: &containers [{name: app, image: app}]}}
        updateStrategy: {type: Recreate}
    show: [spec.updateStrategy]
  - {do: &set "PATCH /apis/apps/v1/namespaces/default/statefulsets/x-${ID}", type: &merge application/merge-patch+json, body: {spec: {updateStrategy: {rollingUpdate: {partition: 1}}}}}
  - {do: *set, type: *merge, body: {spec: {updateStrategy: {type: Other}}}}
  - {do: *set, type: *merge, body: {spec: {serviceName: a, podManagementPolicy: Parallel, selector: {matchLabels: {c: d}}}}}
  - {do: *set, type: *merge, body: {spec: {replicas: -1, template: {spec: {tolerations: [{key: "not valid"}]}}}}}
- name: pod-group-annotations
  steps:
  - do: POST /apis/apps/v1/namespaces/default/replicasets?dryRun=All
    body: {metadata: {name: "x-${ID}", annotations: &one {scheduling.k8s.io/workload-name: a}}, spec: {selector: *selector, template: *template}}
  - do: POST /apis/apps/v1/namespaces/default/deployments
    body:
      metadata: {name: "x-${ID}", annotations: {scheduling.k8s.io/workload-name: a, scheduling.k8s.io/group-template-name: b}}
      spec: {selector: *selector, template: *template, scheduling: {schedulingPolicy: {basic: {}}}}
    show: [spec.scheduling, metadata.annotations]
  - {do: "PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}", type: *merge, body: {metadata: {annotations: null}}}
  - {do: "PATCH /apis/apps/v1/namespaces/default/deployments/x-${ID}/status", type: *merge, body: {metadata: {annotations: {scheduling.k8s.io/workload-name: c}}}}
  - do: POST /apis/batch/v1/namespaces/default/jobs
    body: {metadata: *meta, spec: {template: &once {spec: {restartPolicy: Never, containers: *containers}}}}
    show: none
  - {do: "PATCH /apis/batch/v1/namespaces/default/jobs/x-${ID}", type: *merge, body: {metadata: {annotations: {scheduling.k8s.io/parent-compositepodgroup: a}}}}
  - do: POST /apis/batch/v1/namespaces/default/cronjobs?dryRun=All
    body: {metadata: *meta, spec: {schedule: "@daily", jobTemplate: {metadata: {annotations: *one}, spec: {maxFailedIndexes: 1, template: *once}}}}
- name: immutable-fields
  steps:
  - {do: POST /api/v1/namespaces/default/secrets, body: {metadata: *meta}, show: none}
  - {do: "PATCH /api/v1/namespaces/default/secrets/x-${ID}", type: *merge, body: {type: example.com/a}}
  - {do: POST /apis/rbac.authorization.k8s.io/v1/clusterrolebindings, body: {metadata: *meta, roleRef: {kind: ClusterRole, name: view}}, show: none}
  - {do: "PATCH /apis/rbac.authorization.k8s.io/v1/clusterrolebindings/x-${ID}", type: *merge, body: {roleRef: {name: edit}}}
  - {do: POST /apis/storage.k8s.io/v1/csidrivers, body: {metadata: *meta}, show: none}
  - {do: "PATCH /apis/storage.k8s.io/v1/csidrivers/x-${ID}", type: *merge, body: {spec: {attachRequired: false, volumeLifecycleModes: [Ephemeral]}}}
  - {do: POST /apis/node.k8s.io/v1/runtimeclasses, body: {metadata: *meta, handler: a}, show: none}
  - {do: "PATCH /apis/node.k8s.io/v1/runtimeclasses/x-${ID}", type: *merge, body: {handler: a.b}}
  - {do: POST /apis/storage.k8s.io/v1/namespaces/default/csistoragecapacities, body: {metadata: *meta}}
- name: node
  steps:
  - do: POST /api/v1/nodes
    body: {metadata: *meta, spec: {podCIDR: 192.0.2.0/24, providerID: a, podPreemptionPolicy: {disableResizePreemption: [example.com/a]}}}
    show: [spec]
  - {do: &node "PATCH /api/v1/nodes/x-${ID}", type: *merge, body: {spec: {podCIDR: null, podCIDRs: null, providerID: b}}}
  - {do: *node, type: *merge, body: {spec: {podPreemptionPolicy: {disableResizePreemption: [a, a, not valid]}}}}
  - {do: "DELETE /api/v1/nodes/x-${ID}", show: none}
- name: trust-bundle-generation
  steps:
  - do: POST /apis/certificates.k8s.io/v1/clustertrustbundles
    body:
      metadata: *meta
      spec:
        trustBundle: |
          -----BEGIN CERTIFICATE-----
          MIIBLjCB4aADAgECAhQ25w3sTHejVdqBUb7p5FlheEX3DTAFBgMrZXAwDDEKMAgG
          A1UEAwwBYTAgFw0yNzAxMDQxMzU5NTZaGA8yMTI2MTIxMTEzNTk1NlowDDEKMAgG
          A1UEAwwBYTAqMAUGAytlcAMhANN5QEUaTlVFYGmMsGMHxBkLouhGZTyL0xddyfK5
          zS1Yo1MwUTAdBgNVHQ4EFgQU6UwDAaPZ6QW8ElGZeKDwSJksNTcwHwYDVR0jBBgw
          FoAU6UwDAaPZ6QW8ElGZeKDwSJksNTcwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD
          QQB1T1ouSH0iAafs6mwpnHsGEee9tKxIJWL2qbBRHXJz4nF+jldrnJzCKqwUwpsO
          7TFgWcai3BfIpDY/VyPX+p0P
          -----END CERTIFICATE-----
    show: [metadata.generation]
  - {do: "PATCH /apis/certificates.k8s.io/v1/clustertrustbundles/x-${ID}", type: *merge, body: {spec: {signerName: example.com/a}}}
- name: conditions
  steps:
  - {do: POST /apis/policy/v1/namespaces/default/poddisruptionbudgets, body: {metadata: *meta}, show: none}
  - do: PATCH /apis/policy/v1/namespaces/default/poddisruptionbudgets/x-${ID}/status
    type: *merge
    body:
      status:
        conditions:
        - {}
        - &ready {type: Ready, status: Maybe, observedGeneration: -1, reason: not valid, lastTransitionTime: "1999-01-01T00:00:00Z"}
        - *ready
- name: access-reviews
  steps:
  - {do: &review POST /apis/authorization.k8s.io/v1/subjectaccessreviews, body: {spec: {}}}
  - {do: *review, body: {spec: {resourceAttributes: {}, nonResourceAttributes: {}}}}
  - {do: *review, body: {spec: {user: a, resourceAttributes: {verb: get}, authorizationOptions: {handledDecisionTypes: [Allow]}}}}
- name: device-slices
  steps:
  - do: &slice POST /apis/resource.k8s.io/v1/resourceslices?dryRun=All
    body:
      metadata: *meta
      spec:
        <<: &pool {driver: example.com, pool: {name: a, resourceSliceCount: 1}}
        allNodes: true
        skipNodeOperations: ["*"]
        devices:
        - name: a
          attributes: {a: {ints: [1, 2]}, b: {versions: [1.0.0]}}
          consumesCounters: [{counterSet: a, counters: {a: {value: 1, valueFrom: {capacityName: a}}}}]
    show: [spec]
  - do: *slice
    body:
      metadata: *meta
      spec:
        <<: *pool
        perDeviceNodeSelection: true
        skipNodeOperations: [NodePrepareResources, NodePrepareResources, Other]
        devices:
        - name: a
          nodeSelector: {nodeSelectorTerms: [{}, {}]}
          attributes:
            a/b/c: {bool: true}
            both: {int: 1, bools: [true]}
            empty: {strings: []}
            long: {strings: [aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa]}
            many: {ints: [1, 2, 3, 4, 5, 6, 7, 8, 9, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 0, 1, 2]}
            versions: {versions: [1.0.1234567890123456789, 1.0.0-1234567890123456789, 1.0.0-a1234567890123456789+1234567890123456789]}
          consumesCounters: [{counterSet: a, counters: {a: {}, b: {value: -1}}}]
          allowMultipleAllocations: true
          capacity: {a: {value: 1Gi, requestPolicy: {default: 1Ki, validValues: [1Ki, 1024]}}}
  - {do: *slice, body: {metadata: *meta, spec: {<<: *pool, allNodes: true, sharedCounters: [{name: a, counters: {a: {value: -1}}}]}}}
- name: device-slice-generation
  steps:
  - {do: POST /apis/resource.k8s.io/v1/resourceslices, body: {metadata: *meta, spec: {<<: *pool, allNodes: true}}, show: none}
  - {do: "PATCH /apis/resource.k8s.io/v1/resourceslices/x-${ID}", type: *merge, body: {spec: {partitionTypeAttribute: a}}}
- name: device-slice-with-no-counters
  steps:
  - {do: *slice, body: {metadata: *meta, spec: {<<: *pool, allNodes: true, devices: [{name: a}], sharedCounters: []}}}
- name: device-taint-time
  steps:
  - {do: POST /apis/resource.k8s.io/v1/devicetaintrules, body: {metadata: *meta, spec: {taint: {key: a, effect: None, timeAdded: "1999-01-01T00:00:00Z"}}}, show: [spec]}
  - {do: "PATCH /apis/resource.k8s.io/v1/devicetaintrules/x-${ID}", type: *merge, body: {spec: {taint: {effect: NoSchedule}}}, show: [spec]}
- name: device-claim-status-owns-no-metadata
  managedFields: true
  steps:
  - {do: "POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims?fieldManager=a", body: {metadata: *meta}, show: none}
  - {do: "PATCH /apis/resource.k8s.io/v1/namespaces/default/resourceclaims/x-${ID}/status?fieldManager=b", type: *merge, body: {metadata: {labels: {a: b}}}}
- name: device-claims
  steps:
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims?dryRun=All
    body:
      metadata: *meta
      spec:
        devices:
          requests: [{name: a, exactly: {deviceClassName: a, capacity: {requests: {a: -1, not valid: 1}}}}]
          constraints: [{matchAttribute: a/b/c}]
  - do: POST /apis/resource.k8s.io/v1/namespaces/default/resourceclaims
    body: {metadata: *meta, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
    show: none
  - do: PATCH /apis/resource.k8s.io/v1/namespaces/default/resourceclaims/x-${ID}/status
    type: *merge
    body: {status: {allocation: {devices: {results: [{request: a, driver: a, pool: a, device: a, consumedCapacity: {a: -1}, skipNodeOperations: [NodePrepareResources]}]}}}}
- name: device-taint-rules
  steps:
  - {do: &rule "POST /apis/resource.k8s.io/v1/devicetaintrules?dryRun=All", body: {metadata: *meta, spec: {deviceSelector: {}, taint: &taint {key: a, effect: None}}}, show: none}
  - {do: *rule, body: {metadata: *meta, spec: {deviceSelector: {all: true}, taint: *taint}}, show: [spec.deviceSelector]}
  - {do: *rule, body: {metadata: *meta, spec: {deviceSelector: {all: false, driver: a, pool: a}, taint: *taint}}}
