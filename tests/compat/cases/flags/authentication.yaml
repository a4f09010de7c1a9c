shared:
- &whoami {do: POST /apis/authentication.k8s.io/v1/selfsubjectreviews, body: {}, show: [status, reason]}
- &anybody {Authorization: ""}
- &review {do: POST /apis/authentication.k8s.io/v1/tokenreviews, body: {spec: {token: "${JWT}"}}, show: [status]}
- &first {<<: *review, until: {path: status.authenticated, equals: true}}
- &use {<<: *whoami, headers: {Authorization: "Bearer ${JWT}"}}
- &config {apiVersion: apiserver.config.k8s.io/v1beta1, kind: AuthenticationConfiguration}
- &file ["--authentication-config=${DIR}/authn.yaml"]
- &issuer {url: "${WEBHOOK}/issuer/a", audiences: [app], certificateAuthority: "${CA_PEM}"}
- &by-sub {username: {claim: sub, prefix: ""}}
- &plain {issuer: *issuer, claimMappings: *by-sub}
- &claims {iss: "${WEBHOOK}/issuer/a", aud: app, sub: jane}
- &oidc-url --oidc-issuer-url=${WEBHOOK}/issuer/a
- &oidc-ca --oidc-ca-file=${DIR}/ca.pem
- &hook-flag --authentication-token-webhook-config-file=${DIR}/hook.yaml
- &hook
  current-context: hook
  contexts: [{name: hook, context: {cluster: hook, user: server}}]
  clusters: [{name: hook, cluster: {server: "${WEBHOOK}/review", certificate-authority: ca.pem}}]
  users: [{name: server, user: {token: sesame, client-certificate: client.pem, client-key: client.pem}}]
- &bootstrap {token-id: aaaaaa, token-secret: "0123456789abcdef", usage-bootstrap-authentication: "true"}
- &secret {do: POST /api/v1/namespaces/kube-system/secrets, show: none}
- &request {do: POST /api/v1/namespaces/default/serviceaccounts/app/token, save: {token: status.token}, show: [spec]}
- &account {do: POST /api/v1/namespaces/default/serviceaccounts, body: {metadata: {name: app}}, show: none}
- &pod
  do: POST /api/v1/namespaces/default/pods
  body: {metadata: {name: app}, spec: {serviceAccountName: app, containers: [{name: a, image: a}]}}
  show: none
- &bound {expirationSeconds: 3607, boundObjectRef: {apiVersion: v1, kind: Pod, name: app}}

cases:
- name: anonymous-off-and-token-lifetimes
  server:
    flags:
    - --anonymous-auth=false
    - --service-account-max-token-expiration=2h
    - --service-account-jwks-uri=https://keys.example/jwks
    - --service-account-lookup=false
  steps:
  - {do: GET /readyz, headers: *anybody}
  - {do: GET /api, headers: *anybody}
  - {<<: *whoami, headers: {Authorization: Bearer alicetoken}}
  - {do: GET /.well-known/openid-configuration, show: [jwks_uri]}
  - *account
  - *pod
  - {<<: *request, body: {spec: {expirationSeconds: 86400}}}
  - claims: ${token}
  - {<<: *request, body: {spec: *bound}}
  - claims: ${token}
  - {<<: *request, body: {spec: {<<: *bound, audiences: [vault]}}}
  - claims: ${token}
  - {<<: *request, body: {spec: {expirationSeconds: 3607}}}
  - claims: ${token}
  - legacy: {namespace: default, secret.name: gone, service-account.name: gone, service-account.uid: "1"}
  - *review
- name: bootstrap-tokens
  server: {flags: [--enable-bootstrap-token-auth, --service-account-extend-token-expiration=false]}
  steps:
  - *account
  - *pod
  - {<<: *request, body: {spec: *bound}}
  - claims: ${token}
  - legacy: {namespace: default, secret.name: gone, service-account.name: gone, service-account.uid: "1"}
  - *review
  - <<: *secret
    body: {metadata: {name: bootstrap-token-bbbbbb}, type: bootstrap.kubernetes.io/token, stringData: {<<: *bootstrap, token-id: bbbbbb, expiration: "2020-01-01T00:00:00Z"}}
  - <<: *secret
    body: {metadata: {name: bootstrap-token-cccccc}, type: bootstrap.kubernetes.io/token, stringData: {<<: *bootstrap, token-id: cccccc, usage-bootstrap-authentication: "false"}}
  - <<: *secret
    body: {metadata: {name: bootstrap-token-dddddd}, type: bootstrap.kubernetes.io/token, stringData: {<<: *bootstrap, token-id: dddddd, auth-extra-groups: "system:masters"}}
  - <<: *secret
    body: {metadata: {name: bootstrap-token-eeeeee}, stringData: {<<: *bootstrap, token-id: eeeeee}}
  - <<: *secret
    body: {metadata: {name: bootstrap-token-ffffff}, type: bootstrap.kubernetes.io/token, stringData: *bootstrap}
  - <<: *secret
    body:
      metadata: {name: bootstrap-token-aaaaaa}
      type: bootstrap.kubernetes.io/token
      stringData: {<<: *bootstrap, expiration: "2999-01-01T00:00:00+01:00", auth-extra-groups: "system:bootstrappers:b,system:bootstrappers:a"}
  - {<<: *first, body: {spec: {token: aaaaaa.0123456789abcdef}}}
  - {<<: *whoami, headers: {Authorization: Bearer aaaaaa.0123456789abcdef}}
  - {<<: *review, body: {spec: {token: aaaaaa.0123456789abcdef, audiences: [vault]}}}
  - {<<: *review, body: {spec: {token: aaaaaa.0123456789abcdee}}}
  - {<<: *review, body: {spec: {token: bbbbbb.0123456789abcdef}}}
  - {<<: *review, body: {spec: {token: cccccc.0123456789abcdef}}}
  - {<<: *review, body: {spec: {token: dddddd.0123456789abcdef}}}
  - {<<: *review, body: {spec: {token: eeeeee.0123456789abcdef}}}
  - {<<: *review, body: {spec: {token: ffffff.0123456789abcdef}}}
  - {<<: *review, body: {spec: {token: gggggg.0123456789abcdef}}}
- name: oidc-flags
  server:
    flags:
    - *oidc-url
    - *oidc-ca
    - --oidc-client-id=app
    - --oidc-groups-claim=teams
    - "--oidc-groups-prefix=team:"
    - --oidc-required-claim=tier=a=b
    - --oidc-signing-algs=RS256,ES256
  steps:
  - jwt: &valid {<<: *claims, tier: a=b}
  - *first
  - *use
  - {<<: *review, body: {spec: {token: "${JWT}", audiences: [app]}}}
  - {jwt: {<<: *valid, teams: [a, b], jti: "7", aud: [other, app]}, sign: {algorithm: ES256}}
  - *review
  - {jwt: {<<: *valid, teams: a}, sign: {key_id: ""}}
  - *review
  - jwt: {<<: *valid, teams: 1}
  - *review
  - jwt: {<<: *valid, exp: -5}
  - *review
  - *use
  - jwt: {<<: *valid, exp: null}
  - *review
  - jwt: {<<: *valid, nbf: 30}
  - *review
  - jwt: {<<: *valid, nbf: 200}
  - {<<: *review, elide: "current time .*"}
  - jwt: {<<: *valid, nbf: 1000}
  - {<<: *review, elide: "current time .*"}
  - jwt: {<<: *valid, aud: other}
  - *review
  - jwt: {<<: *valid, iss: "${WEBHOOK}/issuer/b"}
  - *review
  - jwt: {<<: *valid, tier: c}
  - *review
  - jwt: *claims
  - *review
  - jwt: {iss: "${WEBHOOK}/issuer/a", aud: app, tier: a=b}
  - *review
  - {jwt: *valid, sign: {key: forged, key_id: rsa}}
  - *review
  - *use
  - {jwt: *valid, sign: {algorithm: PS256}}
  - *review
  - {jwt: *valid, sign: {algorithm: HS256}}
  - *review
  - {jwt: *valid, sign: {algorithm: none}}
  - *review
  - *use
- name: oidc-email
  server: {flags: [*oidc-url, *oidc-ca, --oidc-client-id=app, --oidc-username-claim=email]}
  steps:
  - jwt: {<<: *claims, email: jane@example.com}
  - *first
  - jwt: {<<: *claims, email: jane@example.com, email_verified: false}
  - *review
  - jwt: {<<: *claims, email: jane@example.com, email_verified: "true"}
  - *review
  - {jwt: {<<: *claims, email: jane@example.com}, sign: {algorithm: ES256}}
  - *review
- name: oidc-without-prefix-and-webhook-down
  server:
    flags: [*oidc-url, *oidc-ca, --oidc-client-id=app, --oidc-username-prefix=-, *hook-flag]
    files: {hook.yaml: {clusters: [{cluster: {server: "${CLOSED}/review"}}]}}
  steps:
  - jwt: *claims
  - *first
  - jwt: {<<: *claims, aud: other}
  - *review
  - {<<: *review, body: {spec: {token: hook/user/bob}}}
  - {<<: *whoami, headers: {Authorization: Bearer hook/user/bob}}
  - {<<: *whoami, headers: {Authorization: Bearer alicetoken}}
- name: configuration
  server:
    flags: *file
    files:
      authn.yaml:
        <<: *config
        anonymous: &readyz {enabled: true, conditions: [{path: /readyz}, {path: /api}]}
        jwt:
        - issuer: {<<: *issuer, audiences: [app, cli], audienceMatchPolicy: MatchAny}
          claimValidationRules:
          - {claim: tier, requiredValue: gold}
          - {expression: "claims.exp - claims.nbf <= 86400", message: too long}
          - {expression: "claims.?email_verified.orValue(true) == true"}
          claimMappings:
            username: {expression: "claims.email"}
            groups: {expression: "has(claims.bare) ? claims.roles.split(',') : claims.roles.split(',').map(role, role)"}
            uid: {claim: sub}
            extra:
            - {key: example.com/tenant, valueExpression: "claims.?org.tenants.orValue(null)"}
            - {key: example.com/type, valueExpression: "type(claims.exp) == double ? 'double' : 'int'"}
            - {key: example.com/escaped, valueExpression: "[dyn(claims.?a__dash__b.orValue('')), claims.?org.c__dot__d.orValue('')]"}
          userValidationRules:
          - {expression: "!user.username.startsWith('system:')", message: reserved name}
          - {expression: "user.groups.all(g, !g.startsWith('system:')) && user.extra['example.com/type'] != []"}
        - issuer: {<<: *issuer, url: "https://issuer.example", discoveryURL: "${WEBHOOK}/issuer/elsewhere/.well-known/openid-configuration"}
          claimMappings: {username: {claim: sub, prefix: "ex:"}, groups: {claim: teams, prefix: ""}, uid: {expression: "claims.id"}}
        - {issuer: {<<: *issuer, url: "${CLOSED}"}, claimMappings: *by-sub}
        - {issuer: {url: "${WEBHOOK}/issuer/untrusted", audiences: [app]}, claimMappings: *by-sub}
        - {issuer: {<<: *issuer, url: "${WEBHOOK}/issuer/elsewhere"}, claimMappings: *by-sub}
  steps:
  - {do: GET /readyz, headers: *anybody}
  - {do: GET /api, headers: *anybody}
  - {do: GET /version, headers: *anybody}
  - {do: GET /readyz/, headers: *anybody}
  - {do: GET /readyz, headers: {Authorization: Bearer wrong}}
  - jwt: &full {<<: *claims, tier: gold, nbf: 0, email: jane@example.com, roles: "a,,b"}
  - *first
  - *use
  - {jwt: {<<: *full, aud: cli, a-b: one, org: {tenants: [x, "", y], c.d: two}}, sign: {algorithm: PS512}}
  - *review
  - jwt: {<<: *full, bare: true}
  - *review
  - jwt: {<<: *full, aud: other}
  - *review
  - jwt: {<<: *full, exp: 100000}
  - *review
  - jwt: {<<: *full, email_verified: false}
  - *review
  - jwt: {<<: *full, email: "system:admin"}
  - *review
  - jwt: {<<: *full, email: ""}
  - *review
  - jwt: {<<: *full, email: 1}
  - *review
  - jwt: {<<: *full, roles: "system:masters"}
  - *review
  - jwt: {<<: *full, org: {tenants: [1]}}
  - *review
  - jwt: {<<: *claims, email: jane@example.com}
  - *review
  - jwt: {<<: *claims, iss: "https://issuer.example", id: "9", teams: ["system:unauthenticated"]}
  - *first
  - jwt: {<<: *claims, iss: "https://issuer.example", id: 9}
  - *review
  - jwt: {<<: *claims, iss: "${CLOSED}"}
  - *review
  - jwt: {<<: *claims, iss: "${WEBHOOK}/issuer/untrusted"}
  - *review
  - jwt: {<<: *claims, iss: "${WEBHOOK}/issuer/elsewhere"}
  - *review
  - write: {authn.yaml: {<<: *config, anonymous: *readyz, jwt: [*plain]}}
  - jwt: {<<: *claims, sub: reloaded}
  - *first
  - write: {authn.yaml: {<<: *config, jwt: []}}
  - sleep: 0.5
  - jwt: {<<: *claims, sub: kept}
  - *review
- name: configuration-v1-without-anonymous
  server:
    flags: *file
    files: {authn.yaml: {<<: *config, apiVersion: apiserver.config.k8s.io/v1, anonymous: {enabled: false}}}
    error: apiserver.config.k8s.io/v1\b
  steps:
  - {do: GET /readyz, headers: *anybody}
- name: token-webhook
  server: {flags: [*hook-flag], files: {hook.yaml: *hook}}
  steps:
  - {<<: *whoami, headers: {Authorization: Bearer hook/user/bob}}
  - {<<: *whoami, headers: {Authorization: Bearer unknown}}
  - {<<: *review, body: {spec: {token: 'hook/set/authenticated/true/set/user/{"username":"a","uid":"1","groups":["g"],"extra":{"k":["v"]}}'}}}
  - {<<: *review, body: {spec: {token: hook/user/bob, audiences: [vault]}}}
  - {<<: *review, body: {spec: {token: 'hook/user/bob/set/audiences/["vault","b"]', audiences: [a, vault]}}}
  - {<<: *review, body: {spec: {token: 'hook/user/bob/set/audiences/["vault"]'}}}
  - {<<: *review, body: {spec: {token: hook/echo/spec/error}}}
  - {<<: *review, body: {spec: {token: hook/echo/apiVersion/error}}}
  - {<<: *review, body: {spec: {token: hook/echo/call/error}}}
  - {<<: *review, body: {spec: {token: hook/echo/call/error}}}
  - {<<: *review, body: {spec: {token: hook/counted}}}
  - {<<: *review, body: {spec: {token: hook/counted}}}
  - {<<: *review, body: {spec: {token: hook/user/bob/http/403}}}
  - {<<: *review, body: {spec: {token: hook/user/bob/http/503}}}
  - {<<: *review, body: {spec: {token: hook/user/bob/version/v1}}}
  - {<<: *review, body: {spec: {token: 'hook/body/{"status":{"authenticated":true,"user":{"username":"bare"}}}'}}}
  - {<<: *review, body: {spec: {token: hook/set/authenticated/1}}, elide: "(?<=token, ).*"}
  - {<<: *review, body: {spec: {token: hook/failonce/500/user/retried}}}
- name: token-webhook-v1-without-cache
  server:
    flags: [*hook-flag, --authentication-token-webhook-version=v1, --authentication-token-webhook-cache-ttl=0s]
    files:
      hook.yaml:
        clusters: [{cluster: {server: "${WEBHOOK}/review", insecure-skip-tls-verify: true}}]
        users: [{user: {username: a, password: b}}]
  steps:
  - {<<: *review, body: {spec: {token: hook/echo/apiVersion/error}}}
  - {<<: *review, body: {spec: {token: hook/echo/call/error}}}
  - {<<: *review, body: {spec: {token: hook/counted}}}
  - {<<: *review, body: {spec: {token: hook/counted}}}
  - {<<: *review, body: {spec: {token: hook/counted}}}

- name: unknown-webhook-version
  server: {flags: [*hook-flag, --authentication-token-webhook-version=v2], files: {hook.yaml: *hook}, error: v2}
- name: missing-webhook-file
  server: {flags: [*hook-flag], error: hook.yaml}
- name: webhook-file-without-server
  server: {flags: [*hook-flag], files: {hook.yaml: {kind: Config}}, error: invalid configuration}
- name: webhook-file-with-missing-key
  server: {flags: [*hook-flag], files: {hook.yaml: {<<: *hook, users: [{name: server, user: {client-certificate: client.pem, client-key: gone.pem}}]}}, error: gone.pem}
- name: short-token-lifetime
  server: {flags: [--service-account-max-token-expiration=30m], error: between 1 hour}
- name: plain-jwks-uri
  server: {flags: ["--service-account-jwks-uri=http://keys.example"], error: https}
- name: oidc-without-client
  server: {flags: [*oidc-url], error: oidc-client-id}
- name: oidc-without-issuer
  server: {flags: [--oidc-groups-claim=teams], error: oidc-issuer-url}
- name: oidc-over-http
  server: {flags: ["--oidc-issuer-url=http://127.0.0.1:1", --oidc-client-id=app], error: URL scheme must be https}
- name: oidc-with-shared-secret
  server: {flags: [*oidc-url, --oidc-client-id=app, --oidc-signing-algs=HS256], error: unsupported signing alg}
- name: oidc-and-configuration
  server: {flags: [*oidc-url, --oidc-client-id=app, "--authentication-config=${DIR}/authn.yaml"], files: {authn.yaml: *config}, error: authentication-config}
- name: anonymous-twice
  server: {flags: [--anonymous-auth=true, "--authentication-config=${DIR}/authn.yaml"], files: {authn.yaml: {<<: *config, anonymous: {enabled: true}}}, error: cannot be set when}
- name: empty-configuration
  server: {flags: *file, files: {authn.yaml: ""}, error: config}
- name: unknown-field
  server: {flags: *file, files: {authn.yaml: {<<: *config, anonymous: {enable: true}}}, error: unknown field}
- name: conditions-without-anonymous
  server: {flags: *file, files: {authn.yaml: {<<: *config, anonymous: {conditions: [{path: /a}]}}}, error: enabled should be set to true}
- name: claim-without-prefix
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [{issuer: *issuer, claimMappings: {username: {claim: sub}}}]}}, error: prefix is required}
- name: unverified-email
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [{issuer: *issuer, claimMappings: {username: {expression: "claims.?email.orValue('')"}}}]}}, error: claims.email_verified must be used}
- name: rule-of-unknown-type
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [{<<: *plain, claimValidationRules: [{expression: claims.admin}]}]}}, error: must evaluate to bool}
- name: list-of-any-and-dyn
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [{<<: *plain, claimValidationRules: [{expression: "[claims.a, claims.b.c] == []"}]}]}}, error: "expected type 'any' but found 'dyn'"}
- name: issuer-twice
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [*plain, *plain]}}, error: 'jwt\[1\].issuer.url: Duplicate value'}
- name: issuer-of-service-accounts
  server: {flags: *file, files: {authn.yaml: {<<: *config, jwt: [{<<: *plain, issuer: {<<: *issuer, url: "https://kubernetes.default.svc"}}]}}, error: URL must not overlap}
