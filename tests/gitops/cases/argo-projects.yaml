# What an AppProject permits.
tool: argo
files:
  argocd/project.yaml:
    apiVersion: argoproj.io/v1alpha1
    kind: AppProject
    metadata: {name: team, namespace: argocd}
    spec:
      sourceRepos: ["https://git.example.com/team/*"]
      destinations: [{server: *server, namespace: "sh*"}]
  argocd/web.yaml:
    <<: *application
    spec:
      project: team
      source: {repoURL: *origin, targetRevision: main, path: web}
      destination: {server: *server, namespace: shop}
  web/settings.yaml: *config-map
cases:
  permitted: {}
  other-repository:
    files:
      argocd/project.yaml: {spec: {sourceRepos: ["https://git.example.com/other/*"]}}
  repository-without-suffix:
    files:
      argocd/project.yaml: {spec: {sourceRepos: ["https://git.example.com/Team/fleet"]}}
  repository-star-stops-at-slash:
    files:
      argocd/project.yaml: {spec: {sourceRepos: ["https://git.example.com/*"]}}
  repository-denied:
    files:
      argocd/project.yaml: {spec: {sourceRepos: ["*", "!https://git.example.com/team/*"]}}
  only-other-repository-denied:
    files:
      argocd/project.yaml: {spec: {sourceRepos: ["!https://git.example.com/other/*"]}}
  other-destination:
    files:
      argocd/web.yaml: {spec: {destination: {namespace: blog}}}
  destination-denied:
    files:
      argocd/project.yaml: {spec: {destinations: [{server: "*", namespace: "*"}, {server: "*", namespace: "!shop"}]}}
  only-other-destination-denied:
    files:
      argocd/project.yaml: {spec: {destinations: [{server: "*", namespace: "!blog"}]}}
  destination-by-name:
    files:
      argocd/web.yaml: {spec: {destination: {server: null, name: in-cluster}}}
  object-in-other-namespace:
    files:
      web/settings.yaml: {metadata: {namespace: blog}}
  cluster-resource:
    files: {web/role.yaml: *cluster-role}
  cluster-resource-allowed:
    like: cluster-resource
    files:
      argocd/project.yaml: {spec: {clusterResourceWhitelist: [{group: rbac.authorization.k8s.io, kind: "*"}]}}
  cluster-resource-allowed-and-denied:
    like: cluster-resource-allowed
    files:
      argocd/project.yaml: {spec: {clusterResourceBlacklist: [{group: "*", kind: ClusterRole}]}}
  namespaced-resource-denied:
    files:
      argocd/project.yaml: {spec: {namespaceResourceBlacklist: [{group: "", kind: ConfigMap}]}}
  other-namespaced-resource-denied:
    files:
      argocd/project.yaml: {spec: {namespaceResourceBlacklist: [{group: "", kind: Secret}]}}
  namespaced-resource-not-allowed:
    files:
      argocd/project.yaml: {spec: {namespaceResourceWhitelist: [{group: apps, kind: "*"}]}}
