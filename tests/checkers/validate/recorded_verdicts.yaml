# Small inputs with the verdict of Helm 4.2, or of kubectl and the real controllers, on Kubernetes 1.34.
#
# Each group has the `files` that its cases share. A case has:
#   like:      another case, whose files it starts from
#   files:     further files, and changes to the inherited ones, which are merged if they are mappings
#   rejected:  the start of the real message; without it, the input was accepted
#   lenient:   the option without which crdkit rejects the input on purpose, although the tool accepts it
#
# PADDING stands for 1,100,000 bytes of text that hardly compresses.
anchors:
- &container {name: web, image: "web:1"}
- &deployment
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec:
    selector: {matchLabels: {app: web}}
    template: {metadata: {labels: {app: web}}, spec: {containers: [*container]}}
- &repeated-env
  spec: {template: {spec: {containers: [{<<: *container, env: [{name: MODE, value: a}, {name: MODE, value: b}]}]}}}
- &unknown-field {spec: {replicaCount: 2}}
- &null-unknown-field {spec: {replicaCount: null}}
- &crd
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {kind: Widget, plural: widgets}
    versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties: {spec: {type: object, properties: {size: {type: integer, minimum: 1}}}}
- &widget {apiVersion: example.com/v1, kind: Widget, metadata: {name: small}, spec: {size: 1}}
- &chart {apiVersion: v2, name: web, version: 1.0.0}
- &service-template |
  apiVersion: v1
  kind: Service
  metadata:
    name: {{ .Release.Name }}
  spec:
    ports:
    - port: {{ .Values.port }}

# Each chart was installed once for each of its ci/*-values.yaml, after helm dependency build.
charts:
  files:
    charts/web/Chart.yaml: *chart
    charts/web/values.yaml: {port: 80, image: {tag: "1"}}
    charts/web/templates/service.yaml: *service-template
    charts/web/templates/deployment.yaml: *deployment
  cases:
    defaults: {}
    invalid-defaults:
      rejected: >-
        server-side apply failed for object shop/web /v1, Kind=Service: Service "web" is invalid: [spec.ports[0].port:
        Invalid value: 80000: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 80000:
        must be between 1 and 65535, inclusive]
      files:
        charts/web/values.yaml: {port: 80000}
    template-typo:
      rejected: >-
        web/templates/deployment.yaml:6:20 executing "web/templates/deployment.yaml" at <.Values.imgae.tag>: nil pointer
        evaluating interface {}.tag
      files:
        charts/web/templates/deployment.yaml: &typo {metadata: {labels: {tag: "{{ .Values.imgae.tag }}"}}}
    dependency:
      files:
        charts/web/Chart.yaml: {dependencies: [{name: cache, version: 1.0.0, repository: "https://charts.example.com"}]}
    dependency-and-template-typo:
      rejected: >-
        web/templates/deployment.yaml:6:20 executing "web/templates/deployment.yaml" at <.Values.imgae.tag>: nil pointer
        evaluating interface {}.tag
      like: dependency
      files: {charts/web/templates/deployment.yaml: *typo}
    dependency-defines-template:
      like: dependency
      files:
        charts/web/templates/deployment.yaml: {metadata: {labels: {cache: '{{ include "cache.host" . }}'}}}
        namespace.yaml: {apiVersion: v1, kind: Namespace, metadata: {name: shop}} # A run that checks nothing has no verdict.

    ci-values:
      lenient: --helm-values=ci/*-values.yaml
      like: invalid-defaults
      files:
        charts/web/ci/http-values.yaml: {port: 8080}
        charts/web/ci/https-values.yaml: {port: 8443}
    ci-values-one-invalid:
      rejected: >-
        server-side apply failed for object shop/web /v1, Kind=Service: Service "web" is invalid: [spec.ports[0].port:
        Invalid value: 84430: must be between 1 and 65535, inclusive, spec.ports[0].targetPort: Invalid value: 84430:
        must be between 1 and 65535, inclusive]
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
      rejected: >-
        execution error at (web/templates/deployment.yaml:6:15): set owner
      like: required-value
      files:
        charts/web/ci/other-values.yaml: {port: 8080}

    object-twice:
      files: {charts/web/templates/second.yaml: *deployment}
    crd-in-crds:
      files: {charts/web/crds/crd.yaml: *crd, charts/web/templates/widget.yaml: *widget}
    crd-in-templates:
      rejected: >-
        unable to build kubernetes objects from release manifest: resource mapping not found for name: "small"
        namespace: "" from "": no matches for kind "Widget" in version "example.com/v1" ensure CRDs are installed first
      files: {charts/web/templates/crd.yaml: *crd, charts/web/templates/widget.yaml: *widget}
    unknown-field:
      rejected: >-
        server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create typed patch object
        (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not declared in schema
      files: {charts/web/templates/deployment.yaml: *unknown-field}
    null-unknown-field:
      rejected: >-
        server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create typed patch object
        (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not declared in schema
      files: {charts/web/templates/deployment.yaml: *null-unknown-field}
    repeated-env:
      rejected: >-
        server-side apply failed for object shop/web apps/v1, Kind=Deployment: failed to create typed patch object
        (shop/web; apps/v1, Kind=Deployment): .spec.template.spec.containers[name="web"].env: duplicate entries for key
        [name="MODE"]
      files: {charts/web/templates/deployment.yaml: *repeated-env}
    too-large-release:
      rejected: >-
        create: failed to create: Secret "sh.helm.release.v1.web.v1" is invalid: data: Too long: may not be more than
        1048576 bytes
      files: {charts/web/files/data.txt: PADDING}

# Workloads that the API server accepts. A case is rejected if their controller cannot create a pod.
pods:
  files:
    policy.yaml: {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
    workload.yaml: {<<: *deployment, metadata: {name: web, namespace: shop}}
  cases:
    statefulset-name-of-52-characters:
      files:
        workload.yaml: {kind: StatefulSet, metadata: {name: web-456789-123456789-123456789-123456789-123456789-1}}
    statefulset-name-of-55-characters:
      rejected: >-
        create Pod web-456789-123456789-123456789-123456789-123456789-1234-0 in StatefulSet
        web-456789-123456789-123456789-123456789-123456789-1234 failed error: Pod
        "web-456789-123456789-123456789-123456789-123456789-1234-0" is invalid: metadata.labels: Invalid value:
        "web-456789-123456789-123456789-123456789-123456789-1234-656b6d6c54"
      files:
        workload.yaml: {kind: StatefulSet, metadata: {name: web-456789-123456789-123456789-123456789-123456789-1234}}
    deployment-name-of-70-characters:
      files:
        workload.yaml: {metadata: {name: web-456789-123456789-123456789-123456789-123456789-123456789-123456789}}

    baseline:
      files:
        policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/enforce: baseline}}}
    baseline-with-host-network:
      rejected: >-
        Error creating: pods "web-5b76fff564-rx5ws" is forbidden: violates PodSecurity "baseline:latest": host
        namespaces (hostNetwork=true)
      like: baseline
      files:
        workload.yaml: {spec: {template: {spec: {hostNetwork: true}}}}
    restricted:
      rejected: >-
        Error creating: pods "web-cf97f7765-7hm9n" is forbidden: violates PodSecurity "restricted:latest":
        allowPrivilegeEscalation != false (container "web" must set securityContext.allowPrivilegeEscalation=false),
        unrestricted capabilities (container "web" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot !=
        true (pod
      files:
        policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}}
    restricted-job:
      rejected: >-
        Error creating: pods "web-xcfks" is forbidden: violates PodSecurity "restricted:latest":
        allowPrivilegeEscalation != false (container "web" must set securityContext.allowPrivilegeEscalation=false),
        unrestricted capabilities (container "web" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot !=
        true (pod or contain
      like: restricted
      files:
        workload.yaml: {apiVersion: batch/v1, kind: Job, spec: {selector: null, template: {spec: {restartPolicy: Never}}}}
    restricted-only-warns:
      files:
        policy.yaml: {metadata: {labels: {pod-security.kubernetes.io/warn: restricted}}}

    limit-range:
      files:
        policy.yaml:
          kind: LimitRange
          metadata: {name: limits, namespace: shop}
          spec: {limits: [{type: Container, max: {memory: 1Gi}}]}
    limit-above-maximum:
      rejected: >-
        Error creating: pods "web-8494d979d7-6gl9z" is forbidden: maximum memory usage per Container is 1Gi, but limit
        is 2Gi
      like: limit-range
      files:
        workload.yaml: {spec: {template: {spec: {containers: [{<<: *container, resources: {limits: {memory: 2Gi}}}]}}}}
    request-above-default-limit:
      rejected: >-
        Error creating: Pod "web-77587f5d7f-78jtt" is invalid: spec.containers[0].resources.requests: Invalid value:
        "2Gi": must be less than or equal to memory limit of 1Gi
      like: limit-range
      files:
        workload.yaml: {spec: {template: {spec: {containers: [{<<: *container, resources: {requests: {memory: 2Gi}}}]}}}}
