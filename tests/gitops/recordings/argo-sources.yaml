# Written by make differential-gitops GITOPS="--record". Do not edit.
directory:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
missing-path: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate manifest for
    source 1 of 1: rpc error: code = Unknown desc = wbe: app path does not exist'}
stray-yaml:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
stray-yaml-with-kind: {verdict: rejected, message: 'ComparisonError: Failed to load live state: failed to get managed objects:
    unexpected error getting managed object: failed to get api resource: failed to discover server resources for group version
    : groupVersion shouldn''t be empty'}
stray-yaml-list:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
stray-document-after-manifest: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate
    manifest for source 1 of 1: rpc error: code = FailedPrecondition desc = Failed to unmarshal "settings.yaml": failed to
    unmarshal manifest: error unmarshaling JSON: while decoding JSON: Object ''Kind'' is missing in ''{"replicas":2}'''}
stray-document-before-manifest: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate
    manifest for source 1 of 1: rpc error: code = FailedPrecondition desc = Failed to unmarshal "settings.yaml": failed to
    unmarshal manifest: error unmarshaling JSON: while decoding JSON: Object ''Kind'' is missing in ''{"replicas":2}'''}
stray-json: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to unmarshal manifests for
    source 1 of 1: Object ''Kind'' is missing in ''{"metadata":{"annotations":{"argocd.argoproj.io/tracking-id":"web:/:shop/"}},"name":"web"}'''}
malformed-manifest: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate manifest
    for source 1 of 1: rpc error: code = FailedPrecondition desc = Failed to unmarshal "broken.yaml": failed to unmarshal
    manifest: error converting YAML to JSON: yaml: line 3: did not find expected '','' or ''}'''}
malformed-manifest-skipped:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
subdirectory:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
recursive:
  verdict: accepted
  objects:
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
recursive-with-hidden-directory:
  verdict: accepted
  objects:
    ConfigMap shop/hidden:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: hidden}
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
recursive-with-kustomization: {verdict: rejected, message: The Kubernetes API could not find kustomize.config.k8s.io/Kustomization
    for requested resource shop/. Make sure the "Kustomization" CRD is installed on the destination cluster.}
recursive-with-kustomization-without-kind:
  verdict: accepted
  objects:
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
recursive-with-excluded-kustomization:
  verdict: accepted
  objects:
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
include:
  verdict: accepted
  objects:
    ConfigMap shop/other:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: other}
include-star-crosses-directories: {verdict: rejected, message: The Kubernetes API could not find kustomize.config.k8s.io/Kustomization
    for requested resource shop/. Make sure the "Kustomization" CRD is installed on the destination cluster.}
kustomization:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
kustomize-overrides:
  verdict: accepted
  objects:
    Deployment blog/prod-web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: prod-web
        labels: {tier: front}
        annotations: {owner: team}
      spec:
        replicas: 3
        selector:
          matchLabels: {app: web, tier: front}
        template:
          metadata:
            annotations: {owner: team}
            labels: {app: web, tier: front}
          spec:
            containers:
            - {image: 'registry.example.com/web:2', name: web}
kustomize-invalid-prefix: {verdict: rejected, message: 'Deployment.apps "Prod_web" is invalid: metadata.name: Invalid value:
    "Prod_web": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must
    start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'}
kustomize-invalid-patch-file: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.replicas: Invalid value:
    -1: must be greater than or equal to 0'}
kustomize-invalid-patch: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1:
    must be greater than or equal to 0'}
chart:
  verdict: accepted
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
value-file:
  verdict: accepted
  objects:
    Service shop/site:
      apiVersion: v1
      kind: Service
      metadata: {name: site}
      spec:
        ports:
        - {port: 8080}
invalid-value-file: {verdict: rejected, message: 'Service "site" is invalid: [spec.ports[0].port: Invalid value: 80000: must
    be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535, inclusive]'}
parameter-overrides-values:
  verdict: accepted
  objects:
    Service shop/site:
      apiVersion: v1
      kind: Service
      metadata: {name: site}
      spec:
        ports:
        - {port: 443}
invalid-parameter: {verdict: rejected, message: 'Service in version "v1" cannot be handled as a Service: json: cannot unmarshal
    string into Go struct field ServicePort.spec.ports.port of type int32'}
missing-value-file: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate manifest
    for source 1 of 1: rpc error: code = Unknown desc = failed to execute helm template command: failed running helm: `helm
    template . --name-template site --namespace shop --kube-version 1.34.3 --values <path to cached source>/web/prod.yaml
    <api versions removed> --include-crds` failed exit status 1: Error: open <path to cached source>/web/prod.yaml: no such
    file or directory'}
missing-value-file-ignored:
  verdict: accepted
  objects:
    Service shop/site:
      apiVersion: v1
      kind: Service
      metadata: {name: site}
      spec:
        ports:
        - {port: 80}
chart-with-crd-and-object-in-templates:
  verdict: accepted
  objects:
    CustomResourceDefinition widgets.example.com:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: widgets.example.com}
      spec:
        group: example.com
        names: {kind: Widget, plural: widgets}
        scope: Namespaced
        versions:
        - name: v1
          schema:
            openAPIV3Schema:
              properties:
                spec:
                  properties:
                    size: {minimum: 1, type: integer}
                  type: object
              type: object
          served: true
          storage: true
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
    Widget shop/small:
      apiVersion: example.com/v1
      kind: Widget
      metadata: {name: small}
      spec: {size: 1}
chart-with-invalid-test-hook:
  verdict: accepted
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
chart-violates-schema: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate manifest
    for source 1 of 1: rpc error: code = Unknown desc = failed to execute helm template command: failed running helm: `helm
    template . --name-template site --namespace shop --kube-version 1.34.3 --values <path to cached source>/web/prod.yaml
    <api versions removed> --include-crds` failed exit status 1: Error: values don''t meet the specifications of the schema(s)
    in the following chart(s): web: - at ''/port'': maximum: got 9,001, '}
values-from-other-source:
  verdict: accepted
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 8080}
invalid-values-from-other-source: {verdict: rejected, message: 'Service "web" is invalid: [spec.ports[0].port: Invalid value:
    80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535,
    inclusive]'}
values-from-undefined-source: {verdict: rejected, message: 'ComparisonError: Failed to load target state: failed to generate
    manifest for source 1 of 2: rpc error: code = Unknown desc = source referenced "$values", which is not one of the available
    sources ($config)'}
