# Flux's HelmReleases, with a chart in the same repository.
tool: flux
files:
  clusters/prod/source.yaml: *git-repository
  clusters/prod/sync.yaml: *root-kustomization
  clusters/prod/web.yaml:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: web, namespace: shop}
    spec:
      interval: 1h
      chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: fleet, namespace: flux-system}}}
  web/Chart.yaml: *chart
  web/values.yaml: {port: 80}
  web/templates/service.yaml: *service-template
  web/templates/deployment.yaml: *deployment
cases:
  values:
    files:
      clusters/prod/web.yaml: {spec: {targetNamespace: blog, values: {port: 8080}}}
  invalid-values:
    files:
      clusters/prod/web.yaml: {spec: {values: {port: 80000}}}
  invalid-values-from-config-map:
    files:
      clusters/prod/values.yaml:
        {<<: *config-map, metadata: {name: values, namespace: flux-system}, data: {values.yaml: "port: 80000"}}
      clusters/prod/web.yaml:
        metadata: {namespace: flux-system}
        spec: {targetNamespace: shop, valuesFrom: [{kind: ConfigMap, name: values}]}
  values-override-config-map:
    like: invalid-values-from-config-map
    files:
      clusters/prod/web.yaml: {spec: {values: {port: 8080}}}
  schema-violation:
    files:
      web/values.schema.json: *values-schema
      clusters/prod/web.yaml: {spec: {values: {port: 9001}}}
  schema-validation-disabled:
    like: schema-violation
    files:
      clusters/prod/web.yaml: {spec: {install: {disableSchemaValidation: true}}}
  invalid-release-name:
    files:
      web/templates/service.yaml: null
      clusters/prod/web.yaml: {spec: {releaseName: Web_Shop}}
  post-renderer:
    like: invalid-values
    files:
      clusters/prod/web.yaml:
        spec:
          postRenderers:
          - kustomize:
              patches: [{target: {kind: Service}, patch: "- {op: replace, path: /spec/ports/0/port, value: 81}"}]
  object-twice:
    files: {web/templates/second.yaml: *deployment}

  version-in-label:
    files:
      web/templates/deployment.yaml: {metadata: {labels: {version: "{{ .Chart.Version }}"}}}
  version-in-label-with-revision:
    like: version-in-label
    files:
      clusters/prod/web.yaml: {spec: {chart: {spec: {reconcileStrategy: Revision}}}}
  version-in-label-with-revision-escaped:
    like: version-in-label-with-revision
    files:
      web/templates/deployment.yaml: {metadata: {labels: {version: '{{ .Chart.Version | replace "+" "_" }}'}}}
  version-in-label-with-values-files:
    like: version-in-label
    files:
      clusters/prod/web.yaml: {spec: {chart: {spec: {valuesFiles: [./web/values.yaml]}}}}

  repeated-key:
    files:
      web/templates/settings.yaml: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata:\n  a: b\n  a: c\n"

  crd-in-crds:
    files: {web/crds/crd.yaml: *crd, web/templates/widget.yaml: *widget}
  crd-in-templates:
    files: {web/templates/crd.yaml: *crd, web/templates/widget.yaml: *widget}
  large-release:
    files: {web/files/data.txt: PADDING_800000_BYTES}
  too-large-release:
    files: {web/files/data.txt: PADDING_1100000_BYTES}
  too-large-file-in-helmignore:
    like: too-large-release
    files: {web/.helmignore: "files/\n"}

  repeated-env:
    files: {web/templates/deployment.yaml: *repeated-env}
  repeated-env-client-side:
    like: repeated-env
    files:
      clusters/prod/web.yaml: &client-side {spec: {install: {serverSideApply: false}}}
  unknown-field:
    files: {web/templates/deployment.yaml: *unknown-field}
  unknown-field-client-side:
    lenient: --field-validation=warn
    like: unknown-field
    files: {clusters/prod/web.yaml: *client-side}
  unknown-field-validation-disabled:
    like: unknown-field
    files:
      clusters/prod/web.yaml: {spec: {install: {disableOpenAPIValidation: true}}}
  null-unknown-field:
    files: {web/templates/deployment.yaml: *null-unknown-field}
