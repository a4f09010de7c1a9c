# Flux's Kustomizations.
tool: flux
files:
  clusters/prod/source.yaml: *git-repository
  clusters/prod/sync.yaml: *root-kustomization
  clusters/prod/web.yaml:
    <<: *root-kustomization
    metadata: {name: web, namespace: flux-system}
    spec: {<<: *root-spec, path: ./web, targetNamespace: shop}
  web/deployment.yaml: *deployment
cases:
  target-namespace: {}
  no-namespace:
    files:
      clusters/prod/web.yaml: {spec: {targetNamespace: null}}
  namespace-from-kustomization:
    like: no-namespace
    files:
      web/kustomization.yaml: {namespace: blog, resources: [deployment.yaml]}
  missing-path:
    files:
      clusters/prod/web.yaml: {spec: {path: ./wbe}}
  object-twice:
    files: {web/more/second.yaml: *deployment}

  stray-values:
    files:
      web/values.yaml: {replicas: 2}
  stray-values-not-listed:
    like: stray-values
    files:
      web/kustomization.yaml: {resources: [deployment.yaml]}
  stray-values-in-sourceignore:
    like: stray-values
    files: {.sourceignore: "values.yaml\n"}
  stray-values-in-spec-ignore:
    like: stray-values
    files:
      clusters/prod/source.yaml: {spec: {ignore: "/web/values.yaml\n"}}
  stray-json:
    files: {web/package.json: '{"name": "web"}'}
  listed-file-in-sourceignore:
    like: namespace-from-kustomization
    files: {web/.sourceignore: "deployment.yaml\n"}
  ignored-by-default:
    files:
      web/.sops.yaml: {creation_rules: []}
  default-rules-replaced:
    like: ignored-by-default
    files:
      clusters/prod/source.yaml: {spec: {ignore: "/docs\n"}}

  patch:
    files:
      web/deployment.yaml: {spec: {replicas: -1}}
      clusters/prod/web.yaml:
        spec:
          patches: [{target: {kind: Deployment}, patch: "- {op: replace, path: /spec/replicas, value: 2}"}]
          images: [{name: web, newTag: "2"}]
          namePrefix: prod-
          commonMetadata: {labels: {tier: front}}
  patch-invalid-value:
    files:
      clusters/prod/web.yaml:
        spec: {patches: [{target: {kind: Deployment}, patch: "- {op: add, path: /spec/replicas, value: -1}"}]}
  patch-missing-field:
    files:
      clusters/prod/web.yaml:
        spec: {patches: [{target: {kind: Deployment}, patch: "- {op: remove, path: /spec/paused}"}]}

  variable:
    files:
      web/deployment.yaml: {spec: {replicas: "${REPLICAS}"}}
      clusters/prod/web.yaml: {spec: {postBuild: {substitute: {REPLICAS: "2"}}}}
  variable-invalid:
    like: variable
    files:
      clusters/prod/web.yaml: {spec: {postBuild: {substitute: {REPLICAS: "-1"}}}}
  variable-without-post-build:
    like: variable
    files:
      clusters/prod/web.yaml: {spec: {postBuild: null}}
  variable-default:
    like: variable
    files:
      web/deployment.yaml: {spec: {minReadySeconds: "${DELAY:=5}"}}
  variable-becomes-number:
    like: variable
    files:
      web/settings.yaml: {<<: *config-map, data: {replicas: "${REPLICAS}"}}
  variable-breaks-yaml:
    like: variable
    files:
      web/settings.yaml: {<<: *config-map, data: {host: "${HOST}"}}
      clusters/prod/web.yaml: {spec: {postBuild: {substitute: {HOST: "*.example.com"}}}}
  variable-with-quotes:
    like: variable-breaks-yaml
    files:
      clusters/prod/web.yaml: {spec: {postBuild: {substitute: {HOST: "'*.example.com'"}}}}
  variable-malformed:
    like: variable
    files:
      web/settings.yaml: {<<: *config-map, data: {script: "echo ${HOSTS[@]}"}}
  variable-escaped:
    like: variable
    files:
      web/settings.yaml: {<<: *config-map, data: {script: "echo $${HOSTS[@]} $$HOME"}}
  variable-name-with-dash:
    like: variable
    files:
      clusters/prod/web.yaml: {spec: {postBuild: {substitute: {cluster-name: prod}}}}
  variable-disabled:
    like: variable-becomes-number
    files:
      web/settings.yaml: {metadata: {annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}}}
  variable-from-config-map:
    like: variable
    files:
      clusters/prod/variables.yaml:
        {<<: *config-map, metadata: {name: variables, namespace: flux-system}, data: {REPLICAS: "3"}}
      clusters/prod/web.yaml:
        spec: {postBuild: {substitute: null, substituteFrom: [{kind: ConfigMap, name: variables}]}}
  variable-from-config-map-invalid:
    like: variable-from-config-map
    files:
      clusters/prod/variables.yaml: {data: {REPLICAS: "-1"}}
  variable-unset:  # This version of the controller replaces it with nothing.
    like: variable
    files:
      clusters/prod/controller.yaml:
        <<: *deployment
        metadata: {name: kustomize-controller, namespace: flux-system}
        spec:
          selector: {matchLabels: {app: kustomize-controller}}
          template:
            metadata: {labels: {app: kustomize-controller}}
            spec: {containers: [{name: manager, image: "ghcr.io/fluxcd/kustomize-controller:v1.8.5"}]}
      web/deployment.yaml: {metadata: {name: "web${SUFFIX}"}}
  variable-unset-leaves-invalid-name:
    like: variable-unset
    files:
      web/deployment.yaml: {metadata: {name: "web-${SUFFIX}"}}
  path-with-variable:
    like: patch
    files:
      clusters/prod/sync.yaml: {spec: {postBuild: {substitute: {APP: web}}}}
      clusters/prod/web.yaml: {spec: {path: "./${APP}"}}
  path-with-variable-invalid:
    like: path-with-variable
    files:
      clusters/prod/web.yaml: {spec: {patches: []}}

  repeated-env:
    files: {web/deployment.yaml: *repeated-env}
  unknown-field:
    lenient: --field-validation=warn
    files: {web/deployment.yaml: *unknown-field}
  null-unknown-field:
    files: {web/deployment.yaml: *null-unknown-field}
  unknown-field-in-cluster-role:
    files:
      web/role.yaml: {<<: *cluster-role, rule: []}
  crd-and-object:
    files: {web/crd.yaml: *crd, web/widget.yaml: *widget}
  unknown-field-in-custom-resource:
    like: crd-and-object
    files: {web/widget.yaml: *unknown-field}
  null-unknown-field-in-custom-resource:
    like: crd-and-object
    files: {web/widget.yaml: *null-unknown-field}
  large-crd:
    like: crd-and-object
    files: {web/crd.yaml: *large-crd, web/widget.yaml: null}

  dependency:
    files:
      base/settings.yaml: *config-map
      clusters/prod/base.yaml:
        <<: *root-kustomization
        metadata: {name: base, namespace: flux-system}
        spec: {<<: *root-spec, path: ./base, targetNamespace: shop}
      clusters/prod/web.yaml: {spec: {dependsOn: [{name: base}]}}
  dependency-cycle:
    like: dependency
    files:
      clusters/prod/base.yaml: {spec: {dependsOn: [{name: web}]}}
  dependency-on-own-child:
    files:
      clusters/prod/sync.yaml: {spec: {dependsOn: [{name: web}]}}

  hidden-directory:
    files: {web/.extra/settings.yaml: *config-map}
  hidden-directory-with-object-twice:
    files: {web/.extra/second.yaml: *deployment}
