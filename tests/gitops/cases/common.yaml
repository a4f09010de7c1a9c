# This text is put before each of the other files, which use its anchors. Each of those has:
#
#   tool:   what deploys the repositories: argo, flux, helm or kubectl
#   files:  the files that all its cases have
#   cases:  for each name
#     like:          another case, whose files, without its update, this one starts from
#     files:         further files, and changes to the inherited ones
#     update:        the changes of a second commit (argo only)
#     dependencies:  what `helm dependency build` would download; crdkit does not get these files
#     lenient:       the option without which crdkit rejects the repository on purpose, although the tool accepts it
#
# A file is text, a list of YAML documents, or a mapping, which is merged into the inherited mapping. A null removes an
# inherited file or field, and is written as it is if there is none.
# PADDING_<n>_BYTES stands for text of that length that hardly compresses. The namespaces shop and blog exist.
anchors:
- &origin https://git.example.com/team/fleet.git
- &server https://kubernetes.default.svc
- &config-map {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {color: red}}
- &other-config-map {<<: *config-map, metadata: {name: other}}
- &cluster-role {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: reader}}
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
- &new-selector {spec: {selector: {matchLabels: {app: site}}, template: {metadata: {labels: {app: site}}}}}
- &crd
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {kind: Widget, plural: widgets}
    versions:
    - &crd-version
      name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties: {spec: {type: object, properties: {size: {type: integer, minimum: 1}}}}
- &large-crd
  spec: {versions: [{<<: *crd-version, schema: {openAPIV3Schema: {type: object, description: PADDING_300000_BYTES}}}]}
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
- &values-schema '{"type": "object", "properties": {"port": {"type": "integer", "maximum": 9000}}}'
- &git-repository
  apiVersion: source.toolkit.fluxcd.io/v1
  kind: GitRepository
  metadata: {name: fleet, namespace: flux-system}
  spec: {interval: 1h, url: *origin, ref: {branch: main}}
- &root-kustomization
  apiVersion: kustomize.toolkit.fluxcd.io/v1
  kind: Kustomization
  metadata: {name: root, namespace: flux-system}
  spec: &root-spec {interval: 1h, prune: true, path: ./clusters/prod, sourceRef: {kind: GitRepository, name: fleet}}
- &application
  apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: web, namespace: argocd}
  spec:
    project: default
    source: {repoURL: *origin, targetRevision: main, path: web}
    destination: {server: *server, namespace: shop}

