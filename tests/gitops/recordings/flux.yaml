# Written by make differential-gitops GITOPS="--record". Do not edit.
target-namespace:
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
no-namespace: {verdict: rejected, message: "\u2717 Deployment/web namespace not specified: the server could not find the requested\
    \ resource"}
namespace-from-kustomization:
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
missing-path: {verdict: rejected, message: "\u2717 invalid resource path \"/artifact/wbe\""}
object-twice: {verdict: rejected, message: "\u2717 kustomize build failed: accumulating resources: accumulation err='merging\
    \ resources from './more/second.yaml': may not add resource with an already registered id: Deployment.v1.apps/web.[noNs]':\
    \ must build at directory: '/artifact/web/more/second.yaml': file is not directory"}
stray-values: {verdict: rejected, message: "\u2717 failed to generate kustomization.yaml: failed to decode Kubernetes YAML\
    \ from /artifact/web/values.yaml: missing Resource metadata <nil> <nil>"}
stray-values-not-listed:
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
stray-values-in-sourceignore:
  verdict: accepted
  read_in_source: [source-controller leaves ignored files out of the artifact]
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
stray-values-in-spec-ignore:
  verdict: accepted
  read_in_source: [source-controller leaves ignored files out of the artifact]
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
stray-json:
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
listed-file-in-sourceignore:
  verdict: rejected
  message: "\u2717 failed to generate kustomization.yaml: lstat /artifact/web/deployment.yaml: no such file or directory <nil>\
    \ <nil>"
  read_in_source: [source-controller leaves ignored files out of the artifact]
ignored-by-default:
  verdict: accepted
  read_in_source: [source-controller leaves ignored files out of the artifact]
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
default-rules-replaced: {verdict: rejected, message: "\u2717 failed to generate kustomization.yaml: failed to decode Kubernetes\
    \ YAML from /artifact/web/.sops.yaml: missing Resource metadata <nil> <nil>"}
patch:
  verdict: accepted
  objects:
    Deployment shop/prod-web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: prod-web
        labels: {tier: front}
      spec:
        replicas: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:2', name: web}
patch-invalid-value: {verdict: rejected, message: "\u2717 Deployment/shop/web dry-run failed (Invalid): Deployment.apps \"\
    web\" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0"}
patch-missing-field: {verdict: rejected, message: "\u2717 kustomize build failed: error in remove for path: '/spec/paused':\
    \ Unable to remove nonexistent key: paused: missing value"}
variable:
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
variable-invalid: {verdict: rejected, message: "\u2717 Deployment/shop/web dry-run failed (Invalid): Deployment.apps \"web\"\
    \ is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0"}
variable-without-post-build: {verdict: rejected, message: "\u2717 Deployment/shop/web dry-run failed: failed to create typed\
    \ patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicas: expected numeric (int or float), got string"}
variable-default:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        minReadySeconds: 5
        replicas: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
variable-becomes-number: {verdict: rejected, message: "\u2717 ConfigMap/shop/settings dry-run failed: failed to create typed\
    \ patch object (shop/settings; /v1, Kind=ConfigMap): .data.replicas: expected string, got &value.valueUnstructured{Value:2}"}
variable-breaks-yaml: {verdict: rejected, message: "\u2717 var substitution failed for 'settings': envsubst error: YAMLToJSON:\
    \ yaml: line 3: did not find expected alphabetic or numeric character"}
variable-with-quotes:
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
    ConfigMap shop/settings:
      apiVersion: v1
      data: {host: '*.example.com'}
      kind: ConfigMap
      metadata: {name: settings}
variable-malformed: {verdict: rejected, message: "\u2717 var substitution failed for 'settings': envsubst error: variable\
    \ substitution failed: missing closing brace"}
variable-escaped:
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
    ConfigMap shop/settings:
      apiVersion: v1
      data: {script: 'echo ${HOSTS[@]} $HOME'}
      kind: ConfigMap
      metadata: {name: settings}
variable-name-with-dash: {verdict: rejected, message: "\u2717 var substitution failed for 'web': envsubst error: 'cluster-name'\
    \ var name is invalid, must match '^[_[:alpha:]][_[:alpha:][:digit:]]*$'"}
variable-disabled:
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
    ConfigMap shop/settings:
      apiVersion: v1
      data: {replicas: '${REPLICAS}'}
      kind: ConfigMap
      metadata:
        name: settings
        annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}
variable-from-config-map:
  verdict: accepted
  objects:
    Deployment shop/web:
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 3
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:1', name: web}
variable-from-config-map-invalid: {verdict: rejected, message: "\u2717 Deployment/shop/web dry-run failed (Invalid): Deployment.apps\
    \ \"web\" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0"}
variable-unset:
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
variable-unset-leaves-invalid-name: {verdict: rejected, message: "\u2717 Deployment/shop/web- dry-run failed (Invalid): Deployment.apps\
    \ \"web-\" is invalid: metadata.name: Invalid value: \"web-\": a lowercase RFC 1123 subdomain must consist of lower case\
    \ alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex\
    \ used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"}
path-with-variable:
  verdict: accepted
  objects:
    Deployment shop/prod-web:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: prod-web
        labels: {tier: front}
      spec:
        replicas: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - {image: 'web:2', name: web}
path-with-variable-invalid: {verdict: rejected, message: "\u2717 Deployment/shop/prod-web dry-run failed (Invalid): Deployment.apps\
    \ \"prod-web\" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0"}
repeated-env: {verdict: rejected, message: "\u2717 Deployment/shop/web dry-run failed: failed to create typed patch object\
    \ (shop/web; apps/v1, Kind=Deployment): .spec.template.spec.containers[name=\"web\"].env: duplicate entries for key [name=\"\
    MODE\"]"}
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
unknown-field-in-cluster-role: {verdict: rejected, message: "\u2717 ClusterRole/reader dry-run failed: failed to create typed\
    \ patch object (/reader; rbac.authorization.k8s.io/v1, Kind=ClusterRole): .rule: field not declared in schema"}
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
unknown-field-in-custom-resource: {verdict: rejected, message: "\u2717 Widget/shop/small dry-run failed: failed to create\
    \ typed patch object (shop/small; example.com/v1, Kind=Widget): .spec.replicaCount: field not declared in schema"}
null-unknown-field-in-custom-resource: {verdict: rejected, message: "\u2717 Widget/shop/small dry-run failed: failed to create\
    \ typed patch object (shop/small; example.com/v1, Kind=Widget): .spec.replicaCount: field not declared in schema"}
large-crd:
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
dependency:
  verdict: accepted
  read_in_source: [the controllers wait until every object in dependsOn is ready]
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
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
dependency-cycle:
  verdict: rejected
  message: the dependencies of base never become ready
  read_in_source: [the controllers wait until every object in dependsOn is ready]
dependency-on-own-child:
  verdict: rejected
  message: the dependencies of root never become ready
  read_in_source: [the controllers wait until every object in dependsOn is ready]
hidden-directory:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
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
hidden-directory-with-object-twice: {verdict: rejected, message: "\u2717 kustomize build failed: accumulating resources: accumulation\
    \ err='merging resources from './deployment.yaml': may not add resource with an already registered id: Deployment.v1.apps/web.[noNs]':\
    \ must build at directory: '/artifact/web/deployment.yaml': file is not directory"}
