# The causes with which kube-apiserver rejected the creation of each object or, if there is one, its merge patch.

pod-host-field:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  patch: {spec: {hostPID: true}}
  causes:
    1.36.3:
      - "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)\n@@ -45,7 +45,7 @@\n  \"NodeName\": \"\",\n  \"SecurityContext\": {\n   \"HostNetwork\": false,\n-  \"HostPID\": false,\n+  \"HostPID\": true,\n   \"HostIPC\": false,\n   \"ShareProcessNamespace\": null,\n   \"HostUsers\": null,\n"
    1.37.2:
      - "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)\n@@ -45,7 +45,7 @@\n  \"AutomountServiceAccountToken\": null,\n  \"NodeName\": \"\",\n  \"HostNetwork\": false,\n- \"HostPID\": false,\n+ \"HostPID\": true,\n  \"HostIPC\": false,\n  \"ShareProcessNamespace\": null,\n  \"SecurityContext\": {\n"

pod-empty-list-in-diff:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  patch: {spec: {dnsConfig: {searches: []}}}
  causes:
    1.36.3:
      - "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)\n@@ -89,7 +89,11 @@\n  \"PriorityClassName\": \"\",\n  \"Priority\": 0,\n  \"PreemptionPolicy\": \"PreemptLowerPriority\",\n- \"DNSConfig\": null,\n+ \"DNSConfig\": {\n+  \"Nameservers\": null,\n+  \"Searches\": [],\n+  \"Options\": null\n+ },\n  \"ReadinessGates\": null,\n  \"RuntimeClassName\": null,\n  \"Overhead\": null,\n"
    1.37.2:
      - "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)\n@@ -87,7 +87,11 @@\n  \"HostAliases\": null,\n  \"PriorityClassName\": \"\",\n  \"Priority\": 0,\n- \"DNSConfig\": null,\n+ \"DNSConfig\": {\n+  \"Nameservers\": null,\n+  \"Searches\": [],\n+  \"Options\": null\n+ },\n  \"ReadinessGates\": null,\n  \"RuntimeClassName\": null,\n  \"EnableServiceLinks\": true,\n"

pod-resize-to-empty-resources:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  subresource: resize
  patch: {spec: {resources: {}}}
  causes:
    1.36.3:
      - 'spec: Forbidden: only cpu and memory resources are mutable'
    1.37.2:
      - 'spec: Forbidden: only cpu and memory resources are mutable'

pod-claim-without-mappings:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  subresource: status
  patch: {status: {extendedResourceClaimStatus: {}}}
  causes:
    1.36.3:
      - 'status.extendedResourceClaimStatus.requestMappings: Required value: at least one request mapping is required'
      - 'status.extendedResourceClaimStatus.resourceClaimName: Required value'
    1.37.2:
      - 'status.extendedResourceClaimStatus.requestMappings: Required value: at least one request mapping is required'
      - 'status.extendedResourceClaimStatus.resourceClaimName: Required value'

pod-claim-mappings:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  subresource: status
  patch: {status: {extendedResourceClaimStatus: {resourceClaimName: c, requestMappings: [{containerName: a, resourceName: r, requestName: q}, {containerName: b, resourceName: r, requestName: q}, {containerName: b, resourceName: r, requestName: q}]}}}
  causes:
    1.36.3:
      - 'status.extendedResourceClaimStatus.requestMappings[0].resourceName: Invalid value: "r": must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests'
      - 'status.extendedResourceClaimStatus.requestMappings[1].containerName: Invalid value: "b": must match the name of an entry in spec.initContainers.name or spec.containers.name'
      - 'status.extendedResourceClaimStatus.requestMappings[2].containerName: Invalid value: "b": must match the name of an entry in spec.initContainers.name or spec.containers.name'
      - 'status.extendedResourceClaimStatus.requestMappings[2].containerName: Duplicate value: "b"'
      - 'status.extendedResourceClaimStatus.requestMappings[2].resourceName: Duplicate value: "r"'
      - 'status.extendedResourceClaimStatus.requestMappings[2].requestName: Duplicate value: "q"'
    1.37.2:
      - 'status.extendedResourceClaimStatus.requestMappings[0].resourceName: Invalid value: "r": must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests'
      - 'status.extendedResourceClaimStatus.requestMappings[1].containerName: Invalid value: "b": must match the name of an entry in spec.initContainers.name or spec.containers.name'
      - 'status.extendedResourceClaimStatus.requestMappings[2].containerName: Invalid value: "b": must match the name of an entry in spec.initContainers.name or spec.containers.name'
      - 'status.extendedResourceClaimStatus.requestMappings[2].containerName: Duplicate value: "b"'
      - 'status.extendedResourceClaimStatus.requestMappings[2].resourceName: Duplicate value: "r"'
      - 'status.extendedResourceClaimStatus.requestMappings[2].requestName: Duplicate value: "q"'

pod-device-health:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  subresource: status
  patch: {status: {containerStatuses: [{name: a, allocatedResourcesStatus: [{name: 'claim:x'}, {name: cpu, resources: [{resourceID: i, health: Healthy, message: ''}]}]}], ephemeralContainerStatuses: [{name: e, allocatedResourcesStatus: [{name: cpu}]}]}}
  causes:
    1.36.3:
      - 'status.containerStatuses[0].allocatedResourcesStatus[0].name: Invalid value: "claim:x": must match one of the container''s resource claims in a format ''claim:<claimName>/<request>'' or ''claim:<claimName>'' if request is empty'
      - 'status.containerStatuses[0].allocatedResourcesStatus[1].name: Invalid value: "cpu": must match one of the container''s resource requests'
      - 'status.containerStatuses[0].allocatedResourcesStatus[1].resources[0].message: Required value: must be non-empty if specified'
      - 'status.ephemeralContainerStatuses[0].allocatedResourcesStatus: Forbidden: must not be specified in container status'
    1.37.2:
      - 'status.containerStatuses[0].allocatedResourcesStatus[0].name: Invalid value: "claim:x": must match one of the container''s resource claims as ''claim:<claimName>/<requestName>'' when container.resources.claims[*].request is set or ''claim:<claimName>'' when it is empty'
      - 'status.containerStatuses[0].allocatedResourcesStatus[1].name: Invalid value: "cpu": must match one of the container''s resource requests'
      - 'status.containerStatuses[0].allocatedResourcesStatus[1].resources[0].message: Required value: must be non-empty if specified'
      - 'status.ephemeralContainerStatuses[0].allocatedResourcesStatus: Forbidden: must not be specified in container status'

pod-extended-resource-health:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a, resources: {limits: {a.io/b: 1}}}]}}
  subresource: status
  patch: {status: {containerStatuses: [{name: a, allocatedResourcesStatus: [{name: 'claim:c/q'}]}], extendedResourceClaimStatus: {resourceClaimName: c, requestMappings: [{containerName: a, resourceName: a.io/b, requestName: q}]}}}
  causes:
    1.36.3:
      - 'status.containerStatuses[0].allocatedResourcesStatus[0].name: Invalid value: "claim:c/q": must match one of the container''s resource claims in a format ''claim:<claimName>/<request>'' or ''claim:<claimName>'' if request is empty'
    1.37.2: []

pod-linux-user-on-windows:
  kind: Pod
  object: {spec: {os: {name: windows}, containers: [{name: a, image: a}]}}
  subresource: status
  patch: {status: {containerStatuses: [{name: a, user: {linux: {}}}]}}
  causes:
    1.36.3:
      - 'status.containerStatuses[0].user.linux: Forbidden: cannot be set for a windows pod'
    1.37.2:
      - 'status.containerStatuses[0].user.linux: Forbidden: cannot be set for a windows pod'

pod-init-rules-without-policy:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}], initContainers: [{name: b, image: b, restartPolicyRules: [{}]}]}}
  causes:
    1.36.3:
      - 'spec.initContainers[0].restartPolicy: Required value: must specify restartPolicy when restart rules are used'
    1.37.2:
      - 'spec.initContainers[0].restartPolicy: Required value: must specify restartPolicy when restart rules are used'

node-features:
  kind: Node
  object: {}
  subresource: status
  patch: {status: {declaredFeatures: [B, B, A/b, c]}}
  causes:
    1.36.3:
      - 'status.declaredFeatures[1]: Duplicate value: "B"'
      - 'status.declaredFeatures[2]: Invalid value: "A/b": list must be sorted alphabetically'
      - 'status.declaredFeatures[3]: Invalid value: "c": invalid feature name "c": must start with an UpperCamelCase segment, with subsequent segments separated by ''/'' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes'
    1.37.2:
      - 'status.declaredFeatures[1]: Duplicate value: "B"'
      - 'status.declaredFeatures[2]: Invalid value: "A/b": list must be sorted alphabetically'
      - 'status.declaredFeatures[3]: Invalid value: "c": invalid feature name "c": must start with an UpperCamelCase segment, with subsequent segments separated by ''/'' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes'

node-provider:
  kind: Node
  object: {spec: {providerID: a}}
  patch: {spec: {providerID: b}}
  causes:
    1.36.3:
      - 'spec.providerID: Forbidden: node updates may not change providerID except from "" to valid'
    1.37.2:
      - 'spec.providerID: Invalid value: null: field cannot be modified once set'

node-malformed-cidr:
  kind: Node
  object: {spec: {podCIDRs: [10.0.0.0/8, a]}}
  causes:
    1.36.3:
      - 'spec.podCIDRs[1]: Invalid value: "a": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
      - 'spec.podCIDRs: Internal error: invalid PodCIDRs. failed to check with dual stack with error:invalid CIDR[1]: <nil> (invalid CIDR address: a)'
      - 'spec.podCIDRs: Invalid value: ["10.0.0.0/8","a"]: may specify no more than one CIDR for each IP family'
    1.37.2:
      - 'spec.podCIDRs[1]: Invalid value: "a": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
      - 'spec.podCIDRs: Internal error: invalid PodCIDRs. failed to check with dual stack with error:invalid CIDR[1]: <nil> (invalid CIDR address: a)'
      - 'spec.podCIDRs: Invalid value: ["10.0.0.0/8","a"]: may specify no more than one CIDR for each IP family'

role-reference:
  kind: RoleBinding
  object: {roleRef: {kind: Role, name: a}}
  patch: {roleRef: {name: b}}
  causes:
    1.36.3:
      - 'roleRef: Invalid value: {"APIGroup":"rbac.authorization.k8s.io","Kind":"Role","Name":"b"}: cannot change roleRef'
    1.37.2:
      - 'roleRef: Invalid value: {"APIGroup":"rbac.authorization.k8s.io","Kind":"Role","Name":"b"}: field is immutable'

role-declared-errors-last:
  kind: Role
  object: {rules: [{apiGroups: ['']}]}
  causes:
    1.36.3:
      - 'rules[0].verbs: Required value: verbs must contain at least one value'
      - 'rules[0].resources: Required value: resource rules must supply at least one resource'
    1.37.2:
      - 'rules[0].resources: Required value: resource rules must supply at least one resource'
      - 'rules[0].verbs: Required value'

role-selector:
  kind: ClusterRole
  object: {aggregationRule: {clusterRoleSelectors: [{matchExpressions: [{key: a, operator: In}]}]}}
  causes:
    1.36.3:
      - 'aggregationRule.clusterRoleSelectors[0].matchExpressions[0].values: Required value: must be specified when `operator` is ''In'' or ''NotIn'''
      - 'aggregationRule.clusterRoleSelectors[0]: Invalid value: null: invalid label selector.'
    1.37.2:
      - 'aggregationRule.clusterRoleSelectors[0].matchExpressions[0].values: Required value: must be specified when `operator` is ''In'' or ''NotIn'''
      - 'aggregationRule.clusterRoleSelectors[0]: Invalid value: null: invalid label selector.'

storage-class:
  kind: StorageClass
  object: {provisioner: a}
  patch: {provisioner: b, parameters: {a: b}}
  causes:
    1.36.3:
      - 'parameters: Invalid value: {"a":"b"}: field is immutable'
      - 'provisioner: Invalid value: "b": field is immutable'
    1.37.2:
      - 'provisioner: Invalid value: null: field is immutable'
      - 'parameters: Invalid value: null: field is immutable'

attachment-driver:
  kind: VolumeAttachment
  object: {spec: {attacher: a_, nodeName: a, source: {persistentVolumeName: a}}}
  causes:
    1.36.3:
      - 'spec.attacher: Invalid value: "a_": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
    1.37.2:
      - 'spec.attacher: Invalid value: "a_": an RFC 1123 subdomain must consist of alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''Example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'

attachment-update:
  kind: VolumeAttachment
  object: {spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}}
  patch: {spec: {attacher: ''}}
  causes:
    1.36.3:
      - 'spec.attacher: Required value'
      - 'spec: Invalid value: {"Attacher":"","Source":{"PersistentVolumeName":"a","InlineVolumeSpec":null},"NodeName":"a"}: field is immutable'
    1.37.2:
      - 'spec.attacher: Required value'
      - 'spec: Invalid value: null: field is immutable'

volume-source:
  kind: PersistentVolume
  object: {spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1}, nfs: {server: a, path: /a}}}
  patch: {spec: {nfs: {server: <b>}, capacity: {storage: null}}}
  causes:
    1.36.3:
      - 'spec.capacity: Required value'
      - 'spec.capacity: Unsupported value: {}: supported values: "storage"'
      - 'spec.capacity: Required value'
      - 'spec.capacity: Unsupported value: {}: supported values: "storage"'
      - "spec.persistentvolumesource: Forbidden: spec.persistentvolumesource is immutable after creation\n@@ -4,7 +4,7 @@\n  \"HostPath\": null,\n  \"Glusterfs\": null,\n  \"NFS\": {\n-  \"Server\": \"a\",\n+  \"Server\": \"\\u003cb\\u003e\",\n   \"Path\": \"/a\",\n   \"ReadOnly\": false\n  },\n"
    1.37.2:
      - 'spec.capacity: Required value'
      - 'spec.capacity: Unsupported value: {}: supported values: "storage"'
      - "spec.persistentvolumesource: Forbidden: spec.persistentvolumesource is immutable after creation\n@@ -4,7 +4,7 @@\n  \"HostPath\": null,\n  \"Glusterfs\": null,\n  \"NFS\": {\n-  \"Server\": \"a\",\n+  \"Server\": \"\\u003cb\\u003e\",\n   \"Path\": \"/a\",\n   \"ReadOnly\": false\n  },\n"

claim-spec:
  kind: PersistentVolumeClaim
  object: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}
  patch: {spec: {storageClassName: a, volumeMode: Block}}
  causes:
    1.36.3:
      - "spec: Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n@@ -11,7 +11,7 @@\n  },\n  \"VolumeName\": \"\",\n  \"StorageClassName\": null,\n- \"VolumeMode\": \"Filesystem\",\n+ \"VolumeMode\": \"Block\",\n  \"DataSource\": null,\n  \"DataSourceRef\": null,\n  \"VolumeAttributesClassName\": null\n"
      - 'volumeMode: Invalid value: "Block": field is immutable'
    1.37.2:
      - "spec: Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n@@ -11,7 +11,7 @@\n  },\n  \"VolumeName\": \"\",\n  \"StorageClassName\": null,\n- \"VolumeMode\": \"Filesystem\",\n+ \"VolumeMode\": \"Block\",\n  \"DataSource\": null,\n  \"DataSourceRef\": null,\n  \"VolumeAttributesClassName\": null\n"
      - 'volumeMode: Invalid value: "Block": field is immutable'

policy-end-port:
  kind: NetworkPolicy
  object: {}
  patch: {spec: {ingress: [{ports: [{port: 9, endPort: 8}]}]}}
  causes:
    1.36.3:
      - 'spec.ingress[0].ports[0].endPort: Invalid value: 9: must be greater than or equal to `port`'
    1.37.2:
      - 'spec.ingress[0].ports[0].endPort: Invalid value: 8: must be greater than or equal to `port`'

runtime-class:
  kind: RuntimeClass
  object: {handler: a}
  patch: {handler: b, scheduling: {tolerations: [{}]}}
  causes:
    1.36.3:
      - 'scheduling.tolerations[0].operator: Invalid value: "": operator must be Exists when `key` is empty, which means "match all values and all keys"'
      - 'handler: Invalid value: "b": field is immutable'
    1.37.2:
      - 'scheduling.tolerations[0].operator: Invalid value: "": operator must be Exists when `key` is empty, which means "match all values and all keys"'
      - 'handler: Invalid value: null: field is immutable'

endpoint-slice:
  kind: EndpointSlice
  object: {addressType: IPv4}
  patch: {addressType: IPv6, endpoints: [{}]}
  causes:
    1.36.3:
      - 'endpoints[0].addresses: Required value: must contain at least 1 address'
      - 'addressType: Invalid value: "IPv6": field is immutable'
    1.37.2:
      - 'addressType: Invalid value: null: field is immutable'
      - 'endpoints[0].addresses: Required value'

job-update:
  kind: Job
  object: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}
  patch: {spec: {parallelism: -1}}
  causes:
    1.36.3:
      - 'spec.parallelism: Invalid value: -1: must be greater than or equal to 0'
      - 'spec.parallelism: Invalid value: -1: must be greater than or equal to 0'
    1.37.2:
      - 'spec.parallelism: Invalid value: -1: must be greater than or equal to 0'

access-review:
  kind: SelfSubjectAccessReview
  object: {metadata: {}, spec: {resourceAttributes: {}, nonResourceAttributes: {}}}
  causes:
    1.36.3:
      - 'spec.nonResourceAttributes: Invalid value: {"Path":"","Verb":""}: cannot be specified in combination with resourceAttributes'
    1.37.2:
      - 'spec: Invalid value: {"Path":"","Verb":""}: exactly one of nonResourceAttributes or resourceAttributes must be specified'

device-claim-spec:
  kind: ResourceClaim
  object: {}
  patch: {spec: {devices: {requests: [{name: a}]}}}
  causes:
    1.36.3:
      - 'spec: Invalid value: {"Devices":{"Requests":[{"Name":"a","Exactly":null,"FirstAvailable":null}],"Constraints":null,"Config":null}}: field is immutable'
    1.37.2:
      - 'spec: Invalid value: null: field is immutable'

device-allocation-toleration:
  kind: ResourceClaim
  object: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
  subresource: status
  patch: {status: {allocation: {devices: {results: [{request: a, driver: a, pool: a, device: a, tolerations: [{operator: x}]}]}}}}
  causes:
    1.36.3: []
    1.37.2:
      - 'status.allocation.devices.results[0].tolerations[0].operator: Unsupported value: "x": supported values: "Equal", "Exists"'

bundle-name:
  kind: ClusterTrustBundle
  object: {spec: {signerName: example.com/a}}
  causes:
    1.37.2:
      - 'metadata.name: Invalid value: "a": ClusterTrustBundle for signerName example.com/a must be named with prefix example.com:a:'
      - 'spec.trustBundle: Invalid value: "<value omitted>": at least one trust anchor must be provided'

bundle-entries:
  kind: ClusterTrustBundle
  object: {"metadata": {"name": "a:b"}, "spec": {"trustBundle": "-----BEGIN A-----\nYQ==\n-----END A-----\n-----BEGIN CERTIFICATE-----\nYQ==\n-----END CERTIFICATE-----\n"}}
  causes:
    1.37.2:
      - 'metadata.name: Invalid value: "a:b": ClusterTrustBundle without signer name must not have ":" in its name'
      - 'spec.trustBundle: Invalid value: "<value omitted>": entry 0 has bad block type: A'
      - 'spec.trustBundle: Invalid value: "<value omitted>": entry 1 does not parse as X.509'

volume-iscsi-name:
  kind: PersistentVolume
  object: {spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1}, iscsi: {targetPortal: a, iqn: a}}}
  causes:
    1.36.3:
      - 'spec.iscsi.iqn: Invalid value: "a": must be valid format'
    1.37.2:
      - 'spec.iscsi.iqn: Invalid value: "a": must be valid format'

pod-empty-claims:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}], resources: {claims: []}}}
  causes:
    1.36.3:
      - 'spec.resources.claims: Forbidden: claims may not be set for Resources at pod-level'

pod-ephemeral-empty-ports:
  kind: Pod
  object: {spec: {containers: [{name: a, image: a}]}}
  subresource: ephemeralcontainers
  patch: {spec: {ephemeralContainers: [{name: e, image: e, ports: []}, {name: f, image: f, resources: {limits: {}}}]}}
  causes:
    1.36.3:
      - 'spec.ephemeralContainers[0].ports: Forbidden: cannot be set for an Ephemeral Container'
      - 'spec.ephemeralContainers[1].resources: Forbidden: cannot be set for an Ephemeral Container'
