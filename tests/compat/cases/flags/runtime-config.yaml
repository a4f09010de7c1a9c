cases:
- name: beta-apis
  server: {flags: [--runtime-config=api/beta=true]}
  steps:
  - &aggregated {do: GET /apis, accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
  - &core {do: GET /api/v1}
  - &groups {do: GET /apis}
  - do: GET /apis/admissionregistration.k8s.io/v1beta1
  - do: GET /apis/coordination.k8s.io/v1beta1
  - do: GET /apis/resource.k8s.io/v1beta2
  - {do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1beta1.coordination.k8s.io, show: [spec]}
  # A policy is stored even where its gate is off, and has no effect there.
  - do: POST /apis/admissionregistration.k8s.io/v1beta1/mutatingadmissionpolicies
    body:
      metadata: {name: a}
      spec:
        reinvocationPolicy: Never
        matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [podtemplates], operations: [CREATE]}]}
        mutations: [{patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/metadata/labels', value: {'a': 'b'}}]"}}]
    show: [spec]
  - do: POST /apis/admissionregistration.k8s.io/v1beta1/mutatingadmissionpolicybindings
    body: {metadata: {name: a}, spec: {policyName: a}}
    show: [spec]
  - do: POST /apis/resource.k8s.io/v1beta2/deviceclasses
    body: {metadata: {name: a}, spec: {}}
  - {do: POST /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates, body: {metadata: {name: "a b"}}}
  - do: POST /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates
    body: {metadata: {name: a}, spec: {leaseName: a, binaryVersion: v1, emulationVersion: 1.2.0, strategy: Newest}}
  - do: POST /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates
    body: {metadata: {name: a}, spec: {leaseName: a, binaryVersion: 1.2.0, emulationVersion: "1.2", strategy: OldestEmulationVersion}}
  - do: POST /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates
    body: {metadata: {name: a}, spec: {leaseName: a, binaryVersion: 1.2.0-rc.1, emulationVersion: 1.2.0, strategy: a/b/c}}
  - do: PUT /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates/A_b
    body: &candidate {metadata: {name: A_b}, spec: {leaseName: a, binaryVersion: 1.2.0, strategy: example.com/a}}
  - {do: PUT /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates/A_b, body: *candidate}
  - do: PATCH /apis/coordination.k8s.io/v1beta1/namespaces/default/leasecandidates/A_b
    type: &merge application/merge-patch+json
    body: {spec: {leaseName: b}}
  - do: GET /apis/coordination.k8s.io/v1beta1/leasecandidates
    accept: &table application/json;as=Table;v=v1;g=meta.k8s.io
  - do: GET /apis/coordination.k8s.io/v1beta1/leasecandidates?fieldSelector=spec.leaseName=a
  - sleep: 2
  - do: POST /api/v1/namespaces/default/podtemplates
    body: {metadata: {name: a}, template: {spec: {containers: [{name: a, image: a}]}}}
    show: [metadata.labels]
- name: beta-apis-and-gates
  server: {flags: [--runtime-config=api/beta=true, --feature-gates=AllBeta=true]}
  steps:
  - *aggregated
  - *core
  - *groups
  - do: GET /apis/certificates.k8s.io/v1beta1
  - do: GET /apis/scheduling.k8s.io/v1beta1
  - {do: POST /apis/certificates.k8s.io/v1beta1/clustertrustbundles, body: {metadata: {name: "a:b"}}}
  - do: POST /apis/certificates.k8s.io/v1beta1/clustertrustbundles
    body: {metadata: {name: a}, spec: {signerName: example.com/a, trustBundle: a}}
  - {do: POST /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests, body: {metadata: {name: a}}}
  - do: POST /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests
    body:
      metadata: {name: a}
      spec: &request {signerName: example.com/a, podName: a, podUID: "1", serviceAccountName: a, serviceAccountUID: "2",
        nodeName: a, nodeUID: "3", pkixPublicKey: MCowBQYDK2VwAyEATKI314xh6MaAqdMlWs+vWw7hDsGwC9eOaFFJ5bN0fis=,
        proofOfPossession: ujnO/X2DXvV9fJ+r9m9p4aLIQZCrEo2WfN6+4gENskosEanZiKtDcOuBjCm7WV15OoOPP8m6fGfp6958Ghw8DQ==}
  - do: POST /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests
    body: {metadata: {name: b}, spec: {<<: *request, podUID: "4"}}
  - do: POST /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests
    body: {metadata: {name: b}, spec: {<<: *request, pkixPublicKey: YQ==}}
  - do: PATCH /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests/a
    type: *merge
    body: {spec: {podName: b}}
  - do: PATCH /apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests/a/status
    type: *merge
    body: {status: {conditions: [{type: Denied, status: "True", reason: A, message: a, lastTransitionTime: &time "2020-01-01T00:00:00Z"}]}}
  - {do: GET /apis/certificates.k8s.io/v1beta1/podcertificaterequests, accept: *table}
- name: stable-apis-off
  server:
    flags:
    - --runtime-config=apps/v1=false,batch/v1/cronjobs=false,autoscaling/v2=false,events.k8s.io/v1=false,node.k8s.io/v1=false
    - --runtime-config=coordination.k8s.io/v1=false,policy/v1=false,scheduling.k8s.io/v1=false,api/beta=false
    - --runtime-config=api/v1/pods=true,api/legacy=false,batch/v1/unknown=true,batch/v1beta1=true,node.k8s.io/v1alpha1=true
    - --disable-admission-plugins=RuntimeClass,Priority
  steps:
  - *aggregated
  - *groups
  - do: GET /apis/apps
  - do: GET /apis/apps/v1/deployments
  - do: GET /apis/batch/v1
  - do: GET /apis/batch/v1/cronjobs
  - do: GET /apis/autoscaling/v2/horizontalpodautoscalers
  - do: GET /apis/apiregistration.k8s.io/v1/apiservices/v1.apps
  - do: GET /openapi/v3/apis/apps/v1
  - do: POST /apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers
    body: {metadata: {name: a}, spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}}
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: a}, spec: {runtimeClassName: a, containers: [{name: a, image: a}]}}
    show: [spec.priority, spec.runtimeClassName]
  - do: POST /api/v1/namespaces/default/pods/a/eviction
    body: {apiVersion: policy/v1, kind: Eviction, metadata: {name: a}}
    show: [status]
- name: core-resource-off
  about: A key for one resource of the core group stands for the whole group
  server: {flags: [--runtime-config=api/v1/events=false], error: ""}
  steps: []
- name: everything-off
  server: {flags: [--runtime-config=api/all=false], error: runtime-config}
  steps: []
- name: key-without-version
  server: {flags: [--runtime-config=batch=false], error: runtime-config invalid key batch}
  steps: []
- name: kind-instead-of-resource
  server: {flags: [--runtime-config=batch/v1/Job=false], error: 'invalid key batch/v1/Job: .* lowercase plural'}
  steps: []
- name: pod-groups
  since: "1.37"
  server:
    flags:
    - --runtime-config=scheduling.k8s.io/v1beta1=true,scheduling.k8s.io/v1alpha3=true
    - --feature-gates=GenericWorkload=true,TopologyAwareWorkloadScheduling=true,CompositePodGroup=true,DRAWorkloadResourceClaims=true
    - --disable-admission-plugins=Priority,PodGroupProtection
  steps:
  - do: GET /apis/scheduling.k8s.io/v1alpha3
  - {do: &groups_path POST /apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups, body: {metadata: {name: a}}}
  - do: *groups_path
    body:
      metadata: {name: a}
      spec:
        parentCompositePodGroupName: A
        schedulingPolicy: {basic: {}, gang: {minCount: -1}}
        schedulingConstraints: {topology: [{key: "a b"}]}
        resourceClaims: [{name: A}, {name: b, resourceClaimName: B}, {name: b, resourceClaimName: b, resourceClaimTemplateName: b}]
        disruptionMode: {}
        priorityClassName: A
        priority: 1000000001
        preemptionPolicy: Always
  - do: *groups_path
    body:
      metadata: {name: a}
      spec:
        workloadRef: {templateName: a.b}
        schedulingPolicy: {gang: {}}
        schedulingConstraints: {topology: [{key: a}, {}]}
        resourceClaims: [{name: a}, {name: b}, {name: c}, {name: d}, {name: e}]
  - do: *groups_path
    body: {metadata: {name: b}, spec: {schedulingPolicy: &basic {basic: {}}, disruptionMode: &all {all: {}}}}
  - do: *groups_path
    body:
      metadata: {name: a}
      spec:
        workloadRef: &workload {workloadName: a, templateName: a}
        schedulingPolicy: &gang {gang: {minCount: 2}}
        resourceClaims: [{name: a, resourceClaimName: a}]
      status: {resourceClaimStatuses: [{name: a}]}
  - {do: &patch_group PATCH /apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups/a, type: *merge, body: {spec: {schedulingPolicy: {gang: {minCount: 3}}}}}
  - {do: *patch_group, type: *merge, body: {spec: {schedulingPolicy: {gang: {minCount: 0}}, priority: 1, workloadRef: null, resourceClaims: null}}}
  - {do: *patch_group, type: *merge, body: {spec: {schedulingPolicy: {gang: null, basic: {}}}}}
  - {do: PUT /apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups/a, body: {metadata: {name: a}}}
  - do: &patch_status PATCH /apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups/a/status
    type: *merge
    body: {status: {conditions: [{type: a}], resourceClaimStatuses: [{name: b, resourceClaimName: B}, {name: b}]}}
  - do: *patch_status
    type: *merge
    body:
      metadata: {labels: {a: b}}
      status: {conditions: [{type: PodGroupInitiallyScheduled, status: "True", reason: A, message: a, lastTransitionTime: *time}]}
  - {do: GET /apis/scheduling.k8s.io/v1alpha3/namespaces/default/podgroups/a}
  - {do: GET /apis/scheduling.k8s.io/v1beta1/podgroups, accept: *table}
  - {do: &composites POST /apis/scheduling.k8s.io/v1alpha3/namespaces/default/compositepodgroups, body: {metadata: {name: a}}}
  - {do: *composites, body: {metadata: {name: a}, spec: {workloadRef: *workload, schedulingPolicy: {gang: {minGroupCount: -1}}}}}
  - {do: *composites, body: {metadata: {name: a}, spec: {workloadRef: *workload, schedulingPolicy: *basic}}}
  - {do: GET /apis/scheduling.k8s.io/v1alpha3/compositepodgroups, accept: *table}
  - {do: &workloads POST /apis/scheduling.k8s.io/v1beta1/namespaces/default/workloads, body: {metadata: {name: a}}}
  - do: *workloads
    body:
      metadata: {name: a}
      spec:
        controllerRef: {apiGroup: A, kind: a/b}
        podGroupTemplates: [&leaf {name: a, schedulingPolicy: *basic}, *leaf, {priority: 1, disruptionMode: *all}]
  - do: *workloads
    body:
      metadata: {name: a}
      spec:
        podGroupTemplates: [*leaf]
        compositePodGroupTemplates:
        - {name: b, schedulingPolicy: {gang: {minGroupCount: 1}}, disruptionMode: *all, podGroupTemplates: [*leaf]}
        - {name: c, schedulingPolicy: *basic, priorityClassName: a}
  - do: *workloads
    body:
      metadata: {name: deep}
      spec:
        compositePodGroupTemplates: [{name: b, schedulingPolicy: *basic, compositePodGroupTemplates: [
          {name: c, schedulingPolicy: *basic, compositePodGroupTemplates: [
            {name: d, schedulingPolicy: *basic, compositePodGroupTemplates: [
              {name: e, schedulingPolicy: *basic, podGroupTemplates: [*leaf]}]}]}]}]
    elide: 'Invalid value: \[.*\]'
  - do: *workloads
    body: {metadata: {name: a}, spec: {podGroupTemplates: [*leaf, {name: b, schedulingPolicy: *gang}]}}
  - do: &patch_workload PATCH /apis/scheduling.k8s.io/v1beta1/namespaces/default/workloads/a
    type: *merge
    body: {spec: {podGroupTemplates: [{name: b, schedulingPolicy: {gang: {minCount: 5}}}, *leaf]}}
  - {do: *patch_workload, type: *merge, body: {spec: {controllerRef: {kind: A, name: a}, podGroupTemplates: [*leaf, {name: c}]}}}
  - do: *patch_workload
    type: *merge
    body: {spec: {podGroupTemplates: [{name: a, schedulingPolicy: *gang}, {name: b, schedulingPolicy: *gang, disruptionMode: *all}]}}
  - {do: *patch_workload, type: *merge, body: {spec: {podGroupTemplates: [*leaf]}}}
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: a}, spec: {schedulingGroup: {}, containers: [{name: a, image: a}]}}
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: a}, spec: {schedulingGroup: {podGroupName: A}, containers: [{name: a, image: a}]}}
  - {do: GET /apis/scheduling.k8s.io/v1beta1/workloads, accept: *table}
