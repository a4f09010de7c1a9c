# Written by make differential-gitops GITOPS="--record". Do not edit.
list:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
    Service shop/web-us:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us}
      spec:
        ports:
        - {port: 82}
list-invalid-element: {verdict: rejected, message: 'Service "web-us" is invalid: [spec.ports[0].port: Invalid value: 80000:
    must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535, inclusive]'}
list-unknown-parameter: {verdict: rejected, message: 'UpdateApplicationError: Application.argoproj.io "web-eu-{{stage}}" is
    invalid: metadata.name: Invalid value: "web-eu-{{stage}}": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric
    characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for
    validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'}
duplicate-names: {verdict: rejected, message: 'ApplicationValidationError: ApplicationSet sites contains applications with
    duplicate name: web'}
selector:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
selector-keeps-invalid-element: {verdict: rejected, message: 'Service "web-us" is invalid: [spec.ports[0].port: Invalid value:
    80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535,
    inclusive]'}
generator-template:
  verdict: accepted
  objects:
    Service blog/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
go-template:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
    Service shop/web-us:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us}
      spec:
        ports:
        - {port: 82}
go-template-without-dot: {verdict: rejected, message: 'RenderTemplateParamsError: failed to parse template web-{{site}}: template:
    base:1: function "site" not defined'}
missing-key:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 90}
missing-key-is-error: {verdict: rejected, message: 'RenderTemplateParamsError: failed to execute go template port: {{ .port
    | default 90 }}: template: base:1:9: executing "base" at <.port>: map has no entry for key "port"'}
invalid-name: {verdict: rejected, message: 'UpdateApplicationError: Application.argoproj.io "web-Feature/New_Cart" is invalid:
    metadata.name: Invalid value: "web-Feature/New_Cart": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric
    characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for
    validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'}
normalize:
  verdict: accepted
  objects:
    Service shop/web-feature-new-cart:
      apiVersion: v1
      kind: Service
      metadata: {name: web-feature-new-cart}
      spec:
        ports:
        - {port: 90}
slugify:
  verdict: accepted
  objects:
    Service shop/web-feature-new:
      apiVersion: v1
      kind: Service
      metadata: {name: web-feature-new}
      spec:
        ports:
        - {port: 90}
template-patch:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
    Service blog/web-us:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us}
      spec:
        ports:
        - {port: 82}
template-patch-invalid-value: {verdict: rejected, message: 'Service "web-eu" is invalid: [spec.ports[0].port: Invalid value:
    81000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 81000: must be between 1 and 65535,
    inclusive]'}
git-directories:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
git-directories-invalid-name: {verdict: rejected, message: 'UpdateApplicationError: Application.argoproj.io "Old_Cart" is
    invalid: metadata.name: Invalid value: "Old_Cart": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric
    characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for
    validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'}
git-directories-excluded:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
git-directories-normalized:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
    ConfigMap shop/old:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: old}
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
git-files:
  verdict: accepted
  objects:
    Service shop/web-east:
      apiVersion: v1
      kind: Service
      metadata: {name: web-east}
      spec:
        ports:
        - {port: 82}
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
git-files-invalid-value: {verdict: rejected, message: 'Service "web-eu" is invalid: [spec.ports[0].port: Invalid value: 80000:
    must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535, inclusive]'}
git-files-malformed: {verdict: rejected, message: 'ApplicationGenerationFromParamsError: error generating params from git:
    unable to process file ''sites/eu/config.json'': unable to parse file: error converting YAML to JSON: yaml: line 1: did
    not find expected node content'}
matrix:
  verdict: accepted
  objects:
    Service shop/web-eu-prod:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu-prod}
      spec:
        ports:
        - {port: 81}
    Service shop/web-eu-test:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu-test}
      spec:
        ports:
        - {port: 81}
    Service shop/web-us-prod:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us-prod}
      spec:
        ports:
        - {port: 82}
    Service shop/web-us-test:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us-test}
      spec:
        ports:
        - {port: 82}
matrix-duplicate-names: {verdict: rejected, message: 'ApplicationValidationError: ApplicationSet sites contains applications
    with duplicate name: web-us (and 1 more)'}
matrix-conflicting-parameters: {verdict: rejected, message: 'ApplicationGenerationFromParamsError: failed to combine string
    maps with merging params for the matrix generator: found duplicate key port with different value, a: 81 ,b: 83'}
matrix-conflicting-parameters-go-template:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
    Service shop/web-us:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us}
      spec:
        ports:
        - {port: 82}
matrix-of-three: {verdict: rejected, message: 'ApplicationGenerationFromParamsError: found more than two generators, Matrix
    support only two'}
matrix-second-uses-first:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
matrix-second-uses-first-invalid: {verdict: rejected, message: 'Service "web-us" is invalid: [spec.ports[0].port: Invalid
    value: 80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between
    1 and 65535, inclusive]'}
merge:
  verdict: accepted
  objects:
    Service shop/web-eu:
      apiVersion: v1
      kind: Service
      metadata: {name: web-eu}
      spec:
        ports:
        - {port: 81}
    Service shop/web-us:
      apiVersion: v1
      kind: Service
      metadata: {name: web-us}
      spec:
        ports:
        - {port: 83}
merge-invalid-override: {verdict: rejected, message: 'Service "web-us" is invalid: [spec.ports[0].port: Invalid value: 80000:
    must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535, inclusive]'}
merge-repeated-key: {verdict: rejected, message: 'ApplicationGenerationFromParamsError: error getting param sets by merge
    key: the parameters from a generator were not unique by the given mergeKeys, Merge requires all param sets to be unique.
    Duplicate key was {"site":"us"}'}
