cases:
- name: pod-security
  server:
    flags: ["--admission-control-config-file=${DIR}/admission.json", --default-not-ready-toleration-seconds=7,
      --default-unreachable-toleration-seconds=-1, --enable-admission-plugins=NodeRestriction]
    files:
      admission.json:
        apiVersion: &v1 apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins: [{name: PodSecurity, path: pods.json}, {name: PodSecurity, path: absent}, {name: Other, path: absent}]
      pods.json:
        apiVersion: &pod-security pod-security.admission.config.k8s.io/v1
        kind: PodSecurityConfiguration
        defaults: {enforce: baseline, enforce-version: v1.30, warn: restricted, warn-version: v1.22}
        exemptions: {namespaces: [free], usernames: [trusted], runtimeClasses: [sandbox]}
  steps:
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: plain}, spec: {containers: &containers [{name: a, image: a}]}}
    show: [spec.tolerations]
  - do: POST /api/v1/namespaces/default/pods
    body: &host {metadata: {name: host}, spec: {hostPID: true, containers: *containers}}
    show: [message]
  - do: POST /api/v1/namespaces/default/podtemplates
    body: {metadata: {name: a}, template: *host}
    show: none
  - do: POST /api/v1/namespaces/default/pods?dryRun=All
    headers: {Impersonate-User: trusted, Impersonate-Group: "system:masters"}
    body: *host
    show: none
  - {do: POST /apis/node.k8s.io/v1/runtimeclasses, body: {metadata: {name: sandbox}, handler: a}, show: none}
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: sandboxed}, spec: {hostPID: true, runtimeClassName: sandbox, containers: *containers}}
    show: none
  - do: PATCH /api/v1/namespaces/default
    type: &merge application/merge-patch+json
    body: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}}
    show: none
  - do: POST /api/v1/namespaces
    body: {metadata: {name: free, labels: {pod-security.kubernetes.io/enforce: baseline}}}
    show: none
  - do: PATCH /api/v1/namespaces/free
    type: *merge
    body: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/warn-version: v1.25}}}
    show: none
  - {do: POST /api/v1/namespaces/free/pods, body: *host, show: none}
  - do: POST /api/v1/namespaces
    body: {metadata: {name: open, labels: {pod-security.kubernetes.io/enforce: privileged}}}
    show: none
  - {do: POST /api/v1/namespaces/open/pods, body: *host, show: none}
  - do: POST /api/v1/namespaces/default/configmaps
    headers: {Impersonate-User: "system:node:a", Impersonate-Group: "system:masters"}
    body: {metadata: {name: a}}
    show: none
- name: limited-resources
  server:
    flags: ["--admission-control-config-file=${DIR}/admission.json"]
    files:
      admission.json:
        apiVersion: apiserver.k8s.io/v1alpha1
        kind: AdmissionConfiguration
        plugins:
        - name: ResourceQuota
          configuration:
            apiVersion: *v1
            kind: ResourceQuotaConfiguration
            limitedResources:
            - {resource: pods, matchContains: [cpu]}
            - {resource: pods, matchScopes: [{scopeName: PriorityClass, operator: In, values: [system-node-critical, b]}]}
            - {apiGroup: coordination.k8s.io, resource: leases, matchContains: [count/nothing]}
            - {apiGroup: policy, resource: poddisruptionbudgets, matchContains: [count/]}
  steps:
  - {do: POST /api/v1/namespaces/default/pods, body: {metadata: {name: a}, spec: {containers: *containers}}, show: none}
  - do: POST /api/v1/namespaces/default/pods
    body: &cpu {metadata: {name: b}, spec: {containers: [{name: a, image: a, resources: {requests: {cpu: "1"}}}]}}
  - do: POST /api/v1/namespaces/default/pods
    body: &critical {metadata: {name: c}, spec: {priorityClassName: system-node-critical, containers: *containers}}
  - {do: POST /apis/policy/v1/namespaces/default/poddisruptionbudgets, body: {metadata: {name: a}}, show: [message]}
  - do: POST /api/v1/namespaces/default/resourcequotas
    body:
      metadata: {name: scope}
      spec: {scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: Exists}]}}
    show: none
  - {do: POST /api/v1/namespaces/default/pods, body: *critical, until: {status: 201}, show: none}
  - do: POST /api/v1/namespaces/default/resourcequotas
    body: {metadata: {name: cpu}, spec: {hard: &hard {cpu: "2", requests.cpu: "2"}}}
    show: none
  - do: PATCH /api/v1/namespaces/default/resourcequotas/cpu/status
    type: *merge
    body: {status: {hard: *hard, used: {cpu: "0", requests.cpu: "0"}}}
    show: none
  - {do: POST /api/v1/namespaces/default/pods, body: *cpu, until: {status: 201}, show: none}
- name: webhook-credentials
  server:
    flags: ["--admission-control-config-file=${DIR}/admission.json"]
    files:
      admission.json:
        apiVersion: *v1
        kind: AdmissionConfiguration
        plugins:
        - name: ValidatingAdmissionWebhook
          configuration: {apiVersion: *v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: "${DIR}/validating.json"}
        - name: MutatingAdmissionWebhook
          configuration: {apiVersion: *v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: "${DIR}/mutating.json"}
      validating.json:
        users:
        - {name: 127.0.0.1, user: {token: only-for-port-443}}
        - {name: "*", user: {token: any, client-certificate: client.pem, client-key: client.pem}}
      mutating.json:
        users: [{name: other.example, user: {token: other}}, {name: current, user: {username: a, password: b}}]
        contexts: [{name: a, context: {user: current}}]
        current-context: a
  steps:
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
    body:
      metadata: {name: a}
      webhooks:
      - &webhook
        name: a.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        clientConfig: {url: "${WEBHOOK}/admit/echo/call", caBundle: "${CA_BUNDLE}"}
        rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]
    show: none
  - do: POST /apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations
    body:
      metadata: {name: a}
      webhooks:
      - <<: *webhook
        rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [serviceaccounts]}]
    show: none
  - {do: POST /api/v1/namespaces/default/secrets, body: {metadata: {name: a}}, show: [message]}
  - {do: POST /api/v1/namespaces/default/serviceaccounts, body: {metadata: {name: a}}, show: [message]}
- name: only-named-plugins
  about: the configuration of a plugin that is off is not read
  server:
    flags: ["--admission-control=NamespaceLifecycle,ServiceAccount", "--admission-control-config-file=${DIR}/admission.json"]
    without: [--disable-admission-plugins]
    files: {admission.json: {apiVersion: *v1, kind: AdmissionConfiguration, plugins: [{name: PodSecurity, path: absent}]}}
  steps:
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: a}, spec: {serviceAccountName: absent, containers: *containers}}
    show: [message]
  - {do: POST /api/v1/nodes, body: {metadata: {name: a}}, show: [spec]}
- name: pod-group-protection
  since: "1.37"
  server: {flags: [--feature-gates=GenericWorkload=true, --runtime-config=scheduling.k8s.io/v1beta1]}
  steps:
  - do: POST /apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups
    body: {metadata: {name: a}, spec: {schedulingPolicy: {basic: {}}}}
    show: [metadata.finalizers]
- name: unknown-field
  server:
    flags: &flags ["--admission-control-config-file=${DIR}/admission.json"]
    files: {admission.json: {apiVersion: *v1, kind: AdmissionConfiguration, plugings: []}}
    error: plugings
  steps: []
- name: wrong-kind
  server:
    flags: *flags
    files: {admission.json: {apiVersion: *pod-security, kind: PodSecurityConfiguration}}
    error: PodSecurityConfiguration
  steps: []
- name: missing-plugin-file
  server:
    flags: *flags
    files: {admission.json: {apiVersion: *v1, kind: AdmissionConfiguration, plugins: [{name: LimitRanger, path: absent}]}}
    error: /absent
  steps: []
- name: invalid-pod-security
  server:
    flags: *flags
    files:
      admission.json:
        apiVersion: *v1
        kind: AdmissionConfiguration
        plugins:
        - name: PodSecurity
          configuration:
            apiVersion: *pod-security
            kind: PodSecurityConfiguration
            defaults: {enforce: strict}
            exemptions: {usernames: [a, a]}
    error: "must be one of privileged, baseline, restricted"
  steps: []
- name: limited-resource-without-a-name
  server:
    flags: *flags
    files:
      admission.json:
        apiVersion: *v1
        kind: AdmissionConfiguration
        plugins:
        - name: ResourceQuota
          configuration: {apiVersion: *v1, kind: ResourceQuotaConfiguration, limitedResources: [{matchContains: [a]}]}
    error: "resource: Required value"
  steps: []
- name: relative-kubeconfig
  server:
    flags: *flags
    files:
      admission.json:
        apiVersion: *v1
        kind: AdmissionConfiguration
        plugins:
        - name: MutatingAdmissionWebhook
          configuration: {apiVersion: *v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: a.json}
    error: must be an absolute file path
  steps: []
- name: unknown-field-for-webhooks
  server:
    flags: *flags
    files:
      admission.json:
        apiVersion: *v1
        kind: AdmissionConfiguration
        plugins:
        - name: MutatingAdmissionWebhook
          configuration: {apiVersion: *v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: /dev/null, misspelled: true}
    error: misspelled
  steps: []
