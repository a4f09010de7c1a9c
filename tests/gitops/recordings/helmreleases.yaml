# Written by make differential-gitops GITOPS="--record". Do not edit.
values:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service blog/blog-web:
      apiVersion: v1
      kind: Service
      metadata: {name: blog-web}
      spec:
        ports:
        - {port: 8080}
    Deployment blog/web:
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
invalid-values:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web /v1, Kind=Service: Service "web" is invalid:
    [spec.ports[0].port: Invalid value: 80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value:
    80000: must be between 1 and 65535, inclusive]'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
invalid-values-from-config-map:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/shop-web /v1, Kind=Service: Service "shop-web"
    is invalid: [spec.ports[0].port: Invalid value: 80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort:
    Invalid value: 80000: must be between 1 and 65535, inclusive]'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
values-override-config-map:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/shop-web:
      apiVersion: v1
      kind: Service
      metadata: {name: shop-web}
      spec:
        ports:
        - {port: 8080}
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
schema-violation:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: values don''t meet the specifications of the schema(s) in the following chart(s):
    web: - at ''/port'': maximum: got 9,001, want 9,000'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
schema-validation-disabled:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 9001}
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
invalid-release-name:
  verdict: rejected
  message: 'level=ERROR msg="release name check failed" error="release name \"Web_Shop\": invalid release name, must match
    regex ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$ and the length must not be longer than 53" Error:
    INSTALLATION FAILED: release name check failed: release name "Web_Shop": invalid release name, must match regex ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
    and the length must not be longer than 53'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
post-renderer:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 81}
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
object-twice:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: error while running post render on files: failed to invoke post-renderer plugin "kustomize":
    plugin "kustomize" exited with error'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
version-in-label:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        labels: {version: 1.0.0}
      spec:
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
version-in-label-with-revision:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: Deployment.apps
    "web" is invalid: metadata.labels: Invalid value: "1.0.0+a08658e176c9": a valid label must be an empty string or consist
    of alphanumeric characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character (e.g. ''MyValue'',
    or ''my_value'', or ''12345'', regex used for validation is ''(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?'')'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer', source-controller
      adds the revision or the generation to the chart's version]
version-in-label-with-revision-escaped:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer', source-controller
      adds the revision or the generation to the chart's version]
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        labels: {version: 1.0.0_REVISION}
      spec:
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
version-in-label-with-values-files:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: Deployment.apps
    "web" is invalid: metadata.labels: Invalid value: "1.0.0+1": a valid label must be an empty string or consist of alphanumeric
    characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character (e.g. ''MyValue'', or ''my_value'',
    or ''12345'', regex used for validation is ''(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?'')'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer', source-controller
      adds the revision or the generation to the chart's version]
repeated-key:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: error while running post render on files: failed to invoke post-renderer plugin "kustomize":
    plugin "kustomize" exited with error'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
crd-in-crds:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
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
    Widget shop/small:
      apiVersion: example.com/v1
      kind: Widget
      metadata: {name: small}
      spec: {size: 1}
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
crd-in-templates:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: unable to build kubernetes objects from release manifest: resource mapping not found
    for name: "small" namespace: "" from "": no matches for kind "Widget" in version "example.com/v1" ensure CRDs are installed
    first'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
large-release:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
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
too-large-release:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: create: failed to create: Secret "sh.helm.release.v1.web.v1" is invalid: data: Too
    long: may not be more than 1048576 bytes'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
too-large-file-in-helmignore:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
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
repeated-env:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create
    typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.template.spec.containers[name="web"].env: duplicate entries
    for key [name="MODE"]'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
repeated-env-client-side:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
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
            - env:
              - {name: MODE, value: a}
              - {name: MODE, value: b}
              image: web:1
              name: web
unknown-field:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create
    typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not declared in schema'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
unknown-field-client-side:
  verdict: accepted
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
  objects:
    Service shop/web:
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        ports:
        - {port: 80}
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicaCount: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
unknown-field-validation-disabled:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create
    typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not declared in schema'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
null-unknown-field:
  verdict: rejected
  message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create
    typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not declared in schema'
  read_in_source: ['helm-controller runs the equivalent of helm install, with kustomize as a post-renderer']
