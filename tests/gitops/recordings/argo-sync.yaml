# Written by make differential-gitops GITOPS="--record". Do not edit.
plain:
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
server-side:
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
invalid-value: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater
    than or equal to 0'}
repeated-env:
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
            - env:
              - {name: MODE, value: a}
              - {name: MODE, value: b}
              image: web:1
              name: web
repeated-env-server-side: {verdict: rejected, message: 'failed to create typed patch object (shop/web; apps/v1, Kind=Deployment):
    .spec.template.spec.containers[name="web"].env: duplicate entries for key [name="MODE"]'}
repeated-env-server-side-annotation: {verdict: rejected, message: 'failed to create typed patch object (shop/web; apps/v1,
    Kind=Deployment): .spec.template.spec.containers[name="web"].env: duplicate entries for key [name="MODE"]'}
repeated-env-server-side-disabled-by-annotation:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        annotations: {argocd.argoproj.io/sync-options: ServerSideApply=false}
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
repeated-env-server-side-and-replace:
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
            - env:
              - {name: MODE, value: a}
              - {name: MODE, value: b}
              image: web:1
              name: web
crd-and-object:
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
crd-and-invalid-object: {verdict: rejected, message: 'Widget.example.com "small" is invalid: spec.size: Invalid value: 0:
    spec.size in body should be greater than or equal to 1'}
crd-and-object-with-unknown-field:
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
      spec: {replicaCount: 2, size: 1}
large-crd: {verdict: rejected, message: 'CustomResourceDefinition.apiextensions.k8s.io "widgets.example.com" is invalid: metadata.annotations:
    Too long: may not be more than 262144 bytes'}
large-crd-server-side:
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
            openAPIV3Schema: {description: 300000 characters with the digest a668dd878372, type: object}
          served: true
          storage: true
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
large-crd-server-side-annotation:
  verdict: accepted
  objects:
    CustomResourceDefinition widgets.example.com:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata:
        name: widgets.example.com
        annotations: {argocd.argoproj.io/sync-options: ServerSideApply=true}
      spec:
        group: example.com
        names: {kind: Widget, plural: widgets}
        scope: Namespaced
        versions:
        - name: v1
          schema:
            openAPIV3Schema: {description: 300000 characters with the digest a668dd878372, type: object}
          served: true
          storage: true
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
large-crd-replace:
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
            openAPIV3Schema: {description: 300000 characters with the digest a668dd878372, type: object}
          served: true
          storage: true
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
unknown-field:
  verdict: accepted
  objects:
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
unknown-field-server-side: {verdict: rejected, message: 'failed to create typed patch object (shop/web; apps/v1, Kind=Deployment):
    .spec.replicaCount: field not declared in schema'}
unknown-field-replace:
  verdict: accepted
  objects:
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
unknown-field-no-validation:
  verdict: accepted
  objects:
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
unknown-field-no-validation-annotation:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        annotations: {argocd.argoproj.io/sync-options: Validate=false}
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
unknown-field-no-validation-server-side: {verdict: rejected, message: 'failed to create typed patch object (shop/web; apps/v1,
    Kind=Deployment): .spec.replicaCount: field not declared in schema'}
invalid-value-no-validation: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.replicas: Invalid value:
    -1: must be greater than or equal to 0'}
null-unknown-field:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicaCount: null
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
null-unknown-field-server-side: {verdict: rejected, message: 'failed to create typed patch object (shop/web; apps/v1, Kind=Deployment):
    .spec.replicaCount: field not declared in schema'}
no-destination-namespace: {verdict: rejected, message: 'InvalidSpecError: Namespace for web apps/v1, Kind=Deployment is missing.'}
no-destination-namespace-but-in-object:
  verdict: accepted
  objects:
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
object-twice:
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
object-twice-first-invalid:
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
object-twice-last-invalid: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1:
    must be greater than or equal to 0'}
hook-with-generated-name:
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
    ConfigMap shop/migrate-:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata:
        generateName: migrate-
        annotations: {argocd.argoproj.io/hook: PreSync}
invalid-hook: {verdict: rejected, message: 'ConfigMap "migrate-b834491-presync-1798326877" is invalid: data[not valid]: Invalid
    value: "not valid": a valid config key must consist of alphanumeric characters, ''-'', ''_'' or ''.'' (e.g. ''key.name'',
    or ''KEY_NAME'', or ''key-name'', regex used for validation is ''[-._a-zA-Z0-9]+'')'}
invalid-skipped-hook:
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
generated-name-without-hook: {verdict: rejected, message: 'from migrate-: cannot use generate name with apply'}
update:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
update-immutable: {verdict: rejected, message: 'error when patching "/dev/shm/2440815451": Deployment.apps "web" is invalid:
    spec.selector: Invalid value: {"matchLabels":{"app":"site"}}: field is immutable'}
update-immutable-server-side: {verdict: rejected, message: 'Deployment.apps "web" is invalid: spec.selector: Invalid value:
    {"matchLabels":{"app":"site"}}: field is immutable'}
update-immutable-replace: {verdict: rejected, message: 'error when replacing "/dev/shm/1689250375": Deployment.apps "web"
    is invalid: spec.selector: Invalid value: {"matchLabels":{"app":"site"}}: field is immutable'}
update-immutable-force-and-replace-annotation:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        annotations: {argocd.argoproj.io/sync-options: 'Force=true,Replace=true'}
      spec:
        selector:
          matchLabels: {app: site}
        template:
          metadata:
            labels: {app: site}
          spec:
            containers:
            - {image: 'web:1', name: web}
update-immutable-force-annotation:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        annotations: {argocd.argoproj.io/sync-options: Force=true}
      spec:
        selector:
          matchLabels: {app: site}
        template:
          metadata:
            labels: {app: site}
          spec:
            containers:
            - {image: 'web:1', name: web}
force-annotation-server-side: {verdict: rejected, message: 'error validating options: --force cannot be used with --server-side'}
update-immutable-force-and-replace: {verdict: rejected, message: 'error when replacing "/dev/shm/317466743": Deployment.apps
    "web" is invalid: spec.selector: Invalid value: {"matchLabels":{"app":"site"}}: field is immutable'}
update-ignored-difference: {verdict: rejected, message: 'error when patching "/dev/shm/2937204036": Deployment.apps "web"
    is invalid: spec.selector: Invalid value: {"matchLabels":{"app":"site"}}: field is immutable'}
update-ignored-difference-respected:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        selector:
          matchLabels: {app: site}
        template:
          metadata:
            labels: {app: site}
          spec:
            containers:
            - {image: 'web:1', name: web}
