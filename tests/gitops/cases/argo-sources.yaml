# How Argo CD renders directories, kustomizations and charts.
tool: argo
files:
  argocd/web.yaml: *application
cases:
  directory:
    files: {web/settings.yaml: *config-map}
  missing-path:
    like: directory
    files:
      argocd/web.yaml: {spec: {source: {path: wbe}}}
  stray-yaml:
    like: directory
    files:
      web/values.yaml: {replicas: 2}
  stray-yaml-with-kind:
    like: directory
    files:
      web/values.yaml: {kind: fast, replicas: 2}
  stray-yaml-list:
    like: directory
    files: {web/list.yaml: "- a\n- b\n"}
  stray-document-after-manifest:
    files:
      web/settings.yaml: [*config-map, {replicas: 2}]
  stray-document-before-manifest:
    files:
      web/settings.yaml: [{replicas: 2}, *config-map]
  stray-json:
    like: directory
    files: {web/package.json: '{"name": "web"}'}
  malformed-manifest:
    like: directory
    files: {web/broken.yaml: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: broken\n"}
  malformed-manifest-skipped:
    like: directory
    files: {web/broken.yaml: "# +argocd:skip-file-rendering\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: broken\n"}
  subdirectory:
    like: directory
    files: {web/extra/other.yaml: *other-config-map}
  recursive:
    like: subdirectory
    files:
      argocd/web.yaml: {spec: {source: {directory: {recurse: true}}}}
  recursive-with-hidden-directory:
    like: recursive
    files:
      web/.extra/hidden.yaml: {<<: *config-map, metadata: {name: hidden}}
  recursive-with-kustomization:
    like: recursive
    files:
      web/extra/kustomization.yaml:
        {apiVersion: kustomize.config.k8s.io/v1beta1, kind: Kustomization, resources: [other.yaml]}
  recursive-with-kustomization-without-kind:
    like: recursive
    files:
      web/extra/kustomization.yaml: {resources: [other.yaml]}
  recursive-with-excluded-kustomization:
    like: recursive-with-kustomization
    files:
      argocd/web.yaml: {spec: {source: {directory: {exclude: "{*kustomization.yaml,notes/*}"}}}}
  include:
    like: recursive-with-kustomization
    files:
      argocd/web.yaml: {spec: {source: {directory: {include: "extra/o*.yaml"}}}}
  include-star-crosses-directories:
    like: recursive-with-kustomization
    files:
      argocd/web.yaml: {spec: {source: {directory: {include: "*.yaml"}}}}

  kustomization:
    files:
      web/kustomization.yaml: {resources: [deployment.yaml]}
      web/deployment.yaml: *deployment
  kustomize-overrides:
    like: kustomization
    files:
      argocd/web.yaml:
        spec:
          source:
            kustomize:
              namePrefix: prod-
              namespace: blog
              images: ["web=registry.example.com/web:2"]
              replicas: [{name: web, count: 3}]
              commonLabels: {tier: front}
              commonAnnotations: {owner: team}
  kustomize-invalid-prefix:
    like: kustomization
    files:
      argocd/web.yaml: {spec: {source: {kustomize: {namePrefix: Prod_}}}}
  kustomize-invalid-patch-file:
    like: kustomization
    files:
      web/patch.yaml: "- {op: add, path: /spec/replicas, value: -1}"
      argocd/web.yaml: {spec: {source: {kustomize: {patches: [{target: {kind: Deployment}, path: patch.yaml}]}}}}
  kustomize-invalid-patch:
    like: kustomization
    files:
      argocd/web.yaml:
        spec:
          source:
            kustomize: {patches: [{target: {kind: Deployment}, patch: "- {op: add, path: /spec/replicas, value: -1}"}]}

  chart:
    files:
      web/Chart.yaml: *chart
      web/values.yaml: {port: 80}
      web/templates/service.yaml: *service-template
  value-file:
    like: chart
    files:
      argocd/web.yaml: {spec: {source: {helm: {releaseName: site, valueFiles: [prod.yaml]}}}}
      web/prod.yaml: {port: 8080}
  invalid-value-file:
    like: value-file
    files:
      web/prod.yaml: {port: 80000}
  parameter-overrides-values:
    like: invalid-value-file
    files:
      argocd/web.yaml: {spec: {source: {helm: {valuesObject: {port: 0}, parameters: [{name: port, value: "443"}]}}}}
  invalid-parameter:
    like: value-file
    files:
      argocd/web.yaml: {spec: {source: {helm: {parameters: [{name: port, value: https}]}}}}
  missing-value-file:
    like: value-file
    files: {web/prod.yaml: null}
  missing-value-file-ignored:
    like: missing-value-file
    files:
      argocd/web.yaml: {spec: {source: {helm: {ignoreMissingValueFiles: true}}}}
  chart-with-crd-and-object-in-templates:
    like: chart
    files: {web/templates/crd.yaml: *crd, web/templates/widget.yaml: *widget}
  chart-with-invalid-test-hook:
    like: chart
    files:
      web/templates/test.yaml: {<<: *config-map, metadata: {name: Not_Valid, annotations: {helm.sh/hook: test}}}
  chart-violates-schema:
    like: value-file
    files:
      web/values.schema.json: *values-schema
      web/prod.yaml: {port: 9001}
  values-from-other-source:
    like: chart
    files:
      argocd/web.yaml:
        spec:
          source: null
          sources:
          - {repoURL: *origin, targetRevision: main, path: web, helm: {valueFiles: [$config/env/prod.yaml]}}
          - {repoURL: *origin, targetRevision: main, ref: config}
      env/prod.yaml: {port: 8080}
  invalid-values-from-other-source:
    like: values-from-other-source
    files:
      env/prod.yaml: {port: 80000}
  values-from-undefined-source:
    like: values-from-other-source
    files:
      argocd/web.yaml:
        spec:
          sources:
          - {repoURL: *origin, targetRevision: main, path: web, helm: {valueFiles: [$values/env/prod.yaml]}}
          - {repoURL: *origin, targetRevision: main, ref: config}
