cases:
- name: services-and-addresses
  server:
    flags: [--service-cluster-ip-range=10.7.0.0/24, --service-node-port-range=20000+10, --advertise-address=192.0.2.7,
      --endpoint-reconciler-type=lease]
  steps:
  - {do: GET /api/v1/namespaces/default/services/kubernetes, until: {status: 200}, show: [spec.clusterIP]}
  - {do: GET /api/v1/namespaces/default/endpoints/kubernetes, until: {status: 200}, show: [subsets.0.addresses]}
  - do: GET /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes
    until: {status: 200}
    show: [endpoints]
  - {do: GET /api, show: [serverAddressByClientCIDRs], elide: ":[0-9]+$"}
  - do: POST /api/v1/namespaces/default/services
    body: {metadata: {name: a}, spec: {type: NodePort, ports: [{port: 80, nodePort: 20011}]}}
    show: [message]
- name: host-tokens-and-cache
  server:
    flags: [--external-hostname=api.example, --watch-cache=false, --min-request-timeout=1, --event-ttl=1s,
      --lease-reuse-duration-seconds=0, --etcd-prefix=/other, "--api-audiences=a,b",
      --service-account-issuer=https://first.example, --service-account-issuer=https://second.example]
    without: [--service-account-issuer]
  steps:
  - {do: GET /api, show: [serverAddressByClientCIDRs], elide: ":[0-9]+$"}
  - {do: GET /.well-known/openid-configuration, show: [issuer, jwks_uri], elide: ":[0-9]+"}
  - {do: GET /api/v1/namespaces/default/endpoints/kubernetes, show: none}
  - {do: GET /api/v1/namespaces/kube-system, until: {status: 200}, show: none}
  - {do: "GET /api/v1/namespaces?resourceVersion=0&limit=1", show: [metadata.continue, items.0.metadata.name]}
  - {do: POST /api/v1/namespaces/default/serviceaccounts, body: {metadata: {name: a}}, show: none}
  - {do: POST /api/v1/namespaces/default/serviceaccounts/a/token, body: {spec: {}}, show: [spec.audiences]}
  - do: POST /api/v1/namespaces/default/events
    body: {metadata: {name: a}, involvedObject: {namespace: default}}
    show: none
  - {do: GET /api/v1/namespaces/default/events/a, until: {status: 404}, show: none}
  - {watch: "/api/v1/namespaces/default/secrets?watch=1&allowWatchBookmarks=true&expectBookmarks", seconds: 10}
- name: certificates-and-audit
  server:
    flags: ["--tls-cert-file=${DIR}/client.pem", "--tls-private-key-file=${DIR}/client.pem",
      "--client-ca-file=${DIR}/ca.pem", "--requestheader-client-ca-file=${DIR}/ca.pem",
      "--requestheader-allowed-names=a,b", --requestheader-username-headers=X-User,
      --requestheader-uid-headers=X-Remote-Uid, --requestheader-group-headers=X-Group,
      --requestheader-extra-headers-prefix=X-Extra-, "--proxy-client-cert-file=${DIR}/client.pem",
      "--proxy-client-key-file=${DIR}/client.pem", "--audit-log-path=${DIR}/audit.log",
      "--audit-policy-file=${DIR}/policy.json"]
    files: {policy.json: {apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}}
  steps:
  - do: GET /api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication
    until: {status: 200}
    show: [data.requestheader-allowed-names, data.requestheader-username-headers, data.requestheader-uid-headers,
      data.requestheader-group-headers, data.requestheader-extra-headers-prefix]
- name: emulated-version
  since: "1.34"
  before: "1.37"
  server: {flags: [--emulated-version=1.33]}
  steps:
  - {do: GET /version, show: [emulationMinor]}
  - {do: GET /apis/resource.k8s.io/v1, show: none}
- name: aggregator-routing
  server: {flags: [--enable-aggregator-routing]}
  steps:
  - {do: POST /api/v1/namespaces/default/services, body: {metadata: {name: a}, spec: {ports: [{port: 443}]}}, show: none}
  - do: POST /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
    body:
      metadata: {name: a}
      webhooks:
      - &routed
        name: a.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        clientConfig: {service: {namespace: default, name: a}}
        rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]
      - <<: *routed
        name: b.example.com
        clientConfig: {service: {namespace: default, name: a, port: 444}}
        rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [podtemplates]}]
    show: none
  - {do: "POST /api/v1/namespaces/default/secrets?dryRun=All", body: {metadata: {name: a}}, until: {status: 500}, show: [message]}
  - do: POST /api/v1/namespaces/default/podtemplates?dryRun=All
    body: {metadata: {name: a}, template: {spec: {containers: [{name: a, image: a}]}}}
    show: [message]
- name: invalid-audit-policy-without-a-log
  server:
    flags: ["--audit-policy-file=${DIR}/policy.json"]
    files: {policy.json: {apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Everything}]}}
    error: level
  steps: []
- name: certificate-without-a-key
  server: {flags: ["--tls-cert-file=${DIR}/client.pem"], error: "(?i)err(?=or|=)"}
  steps: []
- name: invalid-serving-certificate
  server:
    flags: ["--tls-cert-file=${DIR}/a.txt", "--tls-private-key-file=${DIR}/a.txt"]
    files: {a.txt: text}
    error: (?i)err(?=or|=)
  steps: []
- name: invalid-client-ca
  server: {flags: ["--client-ca-file=${DIR}/a.txt"], files: {a.txt: text}, error: cert}
  steps: []
- name: invalid-front-proxy-ca
  server: {flags: ["--requestheader-client-ca-file=${DIR}/a.txt"], files: {a.txt: text}, error: cert}
  steps: []
- name: invalid-token-file
  server: {flags: ["--token-auth-file=${DIR}/a.txt"], files: {a.txt: text}, error: a\.txt}
  steps: []
- name: invalid-signing-key
  server: {flags: ["--service-account-signing-key-file=${DIR}/a.txt"], files: {a.txt: text}, error: a\.txt}
  steps: []
- name: invalid-verification-key
  server: {flags: ["--service-account-key-file=${DIR}/a.txt"], files: {a.txt: text}, error: a\.txt}
  steps: []
- name: small-service-range
  server: {flags: [--service-cluster-ip-range=10.0.0.0/30], error: at least 8}
  steps: []
