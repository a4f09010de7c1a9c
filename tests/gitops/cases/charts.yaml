# Charts that nothing in the repository deploys. Only verdicts are compared, since the release name is arbitrary.
tool: helm
files:
  charts/web/Chart.yaml: *chart
  charts/web/values.yaml: {port: 80, image: {tag: "1"}}
  charts/web/templates/service.yaml: *service-template
  charts/web/templates/deployment.yaml: *deployment
cases:
  defaults: {}
  invalid-defaults:
    files:
      charts/web/values.yaml: {port: 80000}
  template-typo:
    files:
      charts/web/templates/deployment.yaml: &typo {metadata: {labels: {tag: "{{ .Values.imgae.tag }}"}}}
  dependency:
    files:
      charts/web/Chart.yaml: {dependencies: [{name: cache, version: 1.0.0, repository: "https://charts.example.com"}]}
    dependencies: &cache
      charts/web/charts/cache/Chart.yaml: {<<: *chart, name: cache}
      charts/web/charts/cache/templates/_helpers.tpl: '{{ define "cache.host" }}cache{{ end }}'
  dependency-and-template-typo:
    like: dependency
    files: {charts/web/templates/deployment.yaml: *typo}
    dependencies: *cache
  dependency-defines-template:
    like: dependency
    files:
      charts/web/templates/deployment.yaml: {metadata: {labels: {cache: '{{ include "cache.host" . }}'}}}
      namespace.yaml: {apiVersion: v1, kind: Namespace, metadata: {name: shop}} # A run that checks nothing has no verdict.
    dependencies: *cache

  ci-values:
    lenient: --helm-values=ci/*-values.yaml
    like: invalid-defaults
    files:
      charts/web/ci/http-values.yaml: {port: 8080}
      charts/web/ci/https-values.yaml: {port: 8443}
  ci-values-one-invalid:
    files:
      charts/web/ci/http-values.yaml: {port: 8080}
      charts/web/ci/https-values.yaml: {port: 84430}
  ci-file-with-other-name:
    files:
      charts/web/ci/notes.yaml: {port: 80000}
  required-value:
    files:
      charts/web/templates/deployment.yaml: {metadata: {labels: {owner: '{{ required "set owner" .Values.owner }}'}}}
      charts/web/ci/test-values.yaml: {owner: team}
  required-value-missing-in-ci-values:
    like: required-value
    files:
      charts/web/ci/other-values.yaml: {port: 8080}

  object-twice:
    files: {charts/web/templates/second.yaml: *deployment}
  crd-in-crds:
    files: {charts/web/crds/crd.yaml: *crd, charts/web/templates/widget.yaml: *widget}
  crd-in-templates:
    files: {charts/web/templates/crd.yaml: *crd, charts/web/templates/widget.yaml: *widget}
  unknown-field:
    files: {charts/web/templates/deployment.yaml: *unknown-field}
  null-unknown-field:
    files: {charts/web/templates/deployment.yaml: *null-unknown-field}
  repeated-env:
    files: {charts/web/templates/deployment.yaml: *repeated-env}
  too-large-release:
    files: {charts/web/files/data.txt: PADDING_1100000_BYTES}
