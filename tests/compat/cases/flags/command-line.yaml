cases:
- name: forms-and-flags-without-effect
  about: pflag's ways to write a flag, hidden flags, and flags whose companion is missing
  server:
    flags: [-v2, -v, "1", --max_requests_inflight, "0x320", --max-mutating-requests-inflight=4_00, --profiling=F, "",
      --request-timeout=2m, --apiserver-count=2, --default-watch-cache-size=0, --tls-min-version=VersionTLS12,
      --cors-allowed-origins=, --enable-priority-and-fairness=false, --storage-media-type=application/json,
      "--watch-cache-sizes=pods#10", --audit-log-format=other, --audit-log-maxage=-1, --audit-webhook-mode=other,
      --requestheader-allowed-names=a, "--proxy-client-cert-file=${DIR}/client.pem", --vmodule=a*=3,
      --allow-privileged=true, --allow-privileged=0]
  steps:
  - do: POST /api/v1/namespaces/default/pods
    body: {metadata: {name: a}, spec: {containers: [{name: a, image: a, securityContext: {privileged: true}}]}}
    show: [message]
- name: flag-of-1-36
  server:
    flags: [--tls-curve-preferences=x]
    error: unknown flag.*|invalid argument .*
  steps: []
- name: plugin-of-1-36
  server:
    flags: [--enable-admission-plugins=PodResizeValidator]
    error: is unknown
  steps: []
- name: lease-shorter-than-deadline
  server:
    flags: [--coordinated-leadership-lease-duration=5s]
    error: unknown flag.*|--\S+ must be greater than --[a-z-]+
  steps: []
- name: no-signing-key
  server: {flags: [], without: [--service-account-signing-key-file], error: --service-account-signing-key-file}
  steps: []
- name: unknown-flag
  server:
    flags: ["--never-heard-of=1"]
    error: 'unknown flag: --never-heard-of'
  steps: []
- name: removed-flag
  server:
    flags: ["--insecure-port=0"]
    error: 'unknown flag: --insecure-port'
  steps: []
- name: removed-log-flag
  server:
    flags: ["--logtostderr=true"]
    error: 'unknown flag: --logtostderr'
  steps: []
- name: one-dash
  server:
    flags: ["-secure-port=1"]
    error: 'unknown shorthand flag: .*'
  steps: []
- name: three-dashes
  server:
    flags: ["---v=1"]
    error: 'bad flag syntax: .*'
  steps: []
- name: word-after-boolean
  server:
    flags: ["--profiling", "false"]
    error: '"kube-apiserver" does not take any arguments.*'
  steps: []
- name: flag-after-terminator
  server:
    flags: ["--", "--v=1"]
    error: '"kube-apiserver" does not take any arguments.*'
  steps: []
- name: missing-value
  server:
    flags: ["--event-ttl"]
    error: 'flag needs an argument: .*'
  steps: []
- name: bad-boolean
  server:
    flags: ["--profiling=yes"]
    error: 'invalid argument .*'
  steps: []
- name: bad-integer
  server:
    flags: ["--max-requests-inflight=1e3"]
    error: 'invalid argument .*'
  steps: []
- name: huge-integer
  server:
    flags: ["--delete-collection-workers=9223372036854775808"]
    error: 'invalid argument .*'
  steps: []
- name: bad-duration
  server:
    flags: ["--request-timeout=60"]
    error: 'invalid argument .*'
  steps: []
- name: bad-float
  server:
    flags: ["--goaway-chance=low"]
    error: 'invalid argument .*'
  steps: []
- name: bad-address
  server:
    flags: ["--advertise-address=localhost"]
    error: 'invalid argument .*'
  steps: []
- name: bad-level
  server:
    flags: ["-v=-1"]
    error: 'invalid argument .*'
  steps: []
- name: bad-port-range
  server:
    flags: ["--service-node-port-range=20-10"]
    error: 'invalid argument .*'
  steps: []
- name: negative-limit
  server:
    flags: ["--max-requests-inflight=-1"]
    error: '--max-requests-inflight'
  steps: []
- name: no-concurrency
  server:
    flags: ["--max-requests-inflight=0", "--max-mutating-requests-inflight=0"]
    error: 'must add up to something positive'
  steps: []
- name: port-zero
  server:
    flags: ["--secure-port=0"]
    error: 'must be between 1 and 65535'
  steps: []
- name: goaway-too-likely
  server:
    flags: ["--goaway-chance=0.5"]
    error: '--goaway-chance'
  steps: []
- name: unknown-backend
  server:
    flags: ["--storage-backend=etcd2"]
    error: '--storage-backend'
  steps: []
- name: unknown-media-type
  server:
    flags: ["--storage-media-type=text/plain"]
    error: '--storage-media-type'
  steps: []
- name: modules-with-json
  server:
    flags: ["--logging-format=json", "--vmodule=a=1"]
    error: 'nly supported for'
  steps: []
- name: alpha-log-option
  server:
    flags: ["--log-text-split-stream"]
    error: 'Feature LoggingAlphaOptions is disabled'
  steps: []
- name: repeated-issuer
  server:
    flags: ["--service-account-issuer=https://kubernetes.default.svc"]
    error: 'is already specified'
  steps: []
- name: flow-control-api-off
  server:
    flags: ["--runtime-config=flowcontrol.apiserver.k8s.io/v1=false"]
    error: '--runtime-config=\S+ conflicts with --enable-priority-and-fairness=true'
  steps: []
- name: address-of-another-family
  server:
    flags: ["--endpoint-reconciler-type=lease", "--advertise-address=2001:db8::1"]
    error: 'must match public address family'
  steps: []
- name: unknown-reconciler
  server:
    flags: ["--endpoint-reconciler-type=other"]
    error: 'other'
  steps: []
- name: uid-header-not-standard
  server:
    flags: ["--requestheader-uid-headers=X-Id"]
    error: '--requestheader-uid-headers is set without specifying the standard X-Remote-Uid header'
  steps: []
- name: negative-audit-age
  server:
    flags: ["--audit-log-path=-", "--audit-log-maxage=-1"]
    error: '--audit-log-maxage'
  steps: []
- name: unknown-plugin
  server:
    flags: ["--enable-admission-plugins=Teleport"]
    error: 'is unknown'
  steps: []
- name: removed-plugin
  server:
    flags: ["--disable-admission-plugins=PersistentVolumeLabel"]
    error: 'is unknown'
  steps: []
- name: old-and-new-plugin-flags
  server:
    flags: ["--admission-control=AlwaysAdmit"]
    error: 'admission-control and \S+ flags are mutually exclusive'
  steps: []
