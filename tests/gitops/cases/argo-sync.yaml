# How Argo CD applies objects.
tool: argo
files:
  argocd/web.yaml: *application
  web/deployment.yaml: *deployment
cases:
  plain: {}
  server-side:
    files:
      argocd/web.yaml: &server-side {spec: {syncPolicy: {syncOptions: [ServerSideApply=true]}}}
  invalid-value:
    files:
      web/deployment.yaml: {spec: {replicas: -1}}

  repeated-env:
    files: {web/deployment.yaml: *repeated-env}
  repeated-env-server-side:
    like: repeated-env
    files: {argocd/web.yaml: *server-side}
  repeated-env-server-side-annotation:
    like: repeated-env
    files:
      web/deployment.yaml: &server-side-object
        metadata: {annotations: {argocd.argoproj.io/sync-options: ServerSideApply=true}}
  repeated-env-server-side-disabled-by-annotation:
    like: repeated-env-server-side
    files:
      web/deployment.yaml: {metadata: {annotations: {argocd.argoproj.io/sync-options: ServerSideApply=false}}}
  repeated-env-server-side-and-replace:
    like: repeated-env
    files:
      argocd/web.yaml: {spec: {syncPolicy: {syncOptions: [ServerSideApply=true, Replace=true]}}}

  crd-and-object:
    files: {web/crd.yaml: *crd, web/widget.yaml: *widget}
  crd-and-invalid-object:
    like: crd-and-object
    files:
      web/widget.yaml: {spec: {size: 0}}
  crd-and-object-with-unknown-field:
    lenient: --field-validation=warn
    like: crd-and-object
    files: {web/widget.yaml: *unknown-field}
  large-crd:
    like: crd-and-object
    files: {web/crd.yaml: *large-crd, web/widget.yaml: null}
  large-crd-server-side:
    like: large-crd
    files: {argocd/web.yaml: *server-side}
  large-crd-server-side-annotation:
    like: large-crd
    files: {web/crd.yaml: *server-side-object}
  large-crd-replace:
    like: large-crd
    files:
      argocd/web.yaml: &replace {spec: {syncPolicy: {syncOptions: [Replace=true]}}}

  unknown-field:
    lenient: --field-validation=warn
    files: {web/deployment.yaml: *unknown-field}
  unknown-field-server-side:
    like: unknown-field
    files: {argocd/web.yaml: *server-side}
  unknown-field-replace:
    lenient: --field-validation=warn
    like: unknown-field
    files: {argocd/web.yaml: *replace}
  unknown-field-no-validation:
    lenient: --field-validation=warn
    like: unknown-field
    files:
      argocd/web.yaml: &no-validation {spec: {syncPolicy: {syncOptions: [Validate=false]}}}
  unknown-field-no-validation-annotation:
    lenient: --field-validation=warn
    like: unknown-field
    files:
      web/deployment.yaml: {metadata: {annotations: {argocd.argoproj.io/sync-options: Validate=false}}}
  unknown-field-no-validation-server-side:
    like: unknown-field
    files:
      argocd/web.yaml: {spec: {syncPolicy: {syncOptions: [Validate=false, ServerSideApply=true]}}}
  invalid-value-no-validation:
    like: invalid-value
    files: {argocd/web.yaml: *no-validation}
  null-unknown-field:
    files: {web/deployment.yaml: *null-unknown-field}
  null-unknown-field-server-side:
    like: null-unknown-field
    files: {argocd/web.yaml: *server-side}

  no-destination-namespace:
    files:
      argocd/web.yaml: {spec: {destination: {namespace: null}}}
  no-destination-namespace-but-in-object:
    like: no-destination-namespace
    files:
      web/deployment.yaml: {metadata: {namespace: blog}}
  object-twice:
    files: {web/second.yaml: *deployment}
  object-twice-first-invalid:
    like: object-twice
    files:
      web/deployment.yaml: {spec: {replicas: -1}}
  object-twice-last-invalid:
    like: object-twice
    files:
      web/second.yaml: {spec: {replicas: -1}}

  hook-with-generated-name:
    files:
      web/hook.yaml:
        <<: *config-map
        metadata: {generateName: migrate-, annotations: {argocd.argoproj.io/hook: PreSync}}
  invalid-hook:
    like: hook-with-generated-name
    files:
      web/hook.yaml: {data: {not valid: x}}
  invalid-skipped-hook:
    files:
      web/hook.yaml:
        <<: *config-map
        metadata: {name: Not_Valid, annotations: {argocd.argoproj.io/hook: Skip}}
  generated-name-without-hook:
    files:
      web/settings.yaml: {<<: *config-map, metadata: {generateName: migrate-}}

  update:
    update:
      web/deployment.yaml: {spec: {replicas: 2}}
  update-immutable:
    update: &change-selector {web/deployment.yaml: *new-selector}
  update-immutable-server-side:
    like: server-side
    update: *change-selector
  update-immutable-replace:
    files: {argocd/web.yaml: *replace}
    update: *change-selector
  update-immutable-force-and-replace-annotation:
    files:
      web/deployment.yaml: {metadata: {annotations: {argocd.argoproj.io/sync-options: "Force=true,Replace=true"}}}
    update: *change-selector
  update-immutable-force-annotation:
    files:
      web/deployment.yaml: {metadata: {annotations: {argocd.argoproj.io/sync-options: Force=true}}}
    update: *change-selector
  force-annotation-server-side:
    like: update-immutable-force-annotation
    files: {argocd/web.yaml: *server-side}
  update-immutable-force-and-replace:
    files:
      argocd/web.yaml: {spec: {syncPolicy: {syncOptions: [Force=true, Replace=true]}}}
    update: *change-selector
  update-ignored-difference:
    files:
      argocd/web.yaml:
        spec:
          ignoreDifferences:
          - {group: apps, kind: Deployment, jsonPointers: [/spec/selector, /spec/template/metadata/labels]}
    update: *change-selector
  update-ignored-difference-respected:
    like: update-ignored-difference
    files:
      argocd/web.yaml: {spec: {syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}}}
    update: *change-selector
