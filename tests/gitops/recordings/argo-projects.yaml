# Written by make differential-gitops GITOPS="--record". Do not edit.
permitted:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
other-repository: {verdict: rejected, message: 'InvalidSpecError: application repo https://git.example.com/team/fleet.git
    is not permitted in project ''team'''}
repository-without-suffix:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
repository-star-stops-at-slash: {verdict: rejected, message: 'InvalidSpecError: application repo https://git.example.com/team/fleet.git
    is not permitted in project ''team'''}
repository-denied: {verdict: rejected, message: 'InvalidSpecError: application repo https://git.example.com/team/fleet.git
    is not permitted in project ''team'''}
only-other-repository-denied:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
other-destination: {verdict: rejected, message: 'InvalidSpecError: application destination server ''https://kubernetes.default.svc''
    and namespace ''blog'' do not match any of the allowed destinations in project ''team'''}
destination-denied: {verdict: rejected, message: 'InvalidSpecError: application destination server ''https://kubernetes.default.svc''
    and namespace ''shop'' do not match any of the allowed destinations in project ''team'''}
only-other-destination-denied:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
destination-by-name:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
object-in-other-namespace: {verdict: rejected, message: namespace blog is not permitted in project 'team'}
cluster-resource: {verdict: rejected, message: 'resource rbac.authorization.k8s.io:ClusterRole is not permitted in project
    team'}
cluster-resource-allowed:
  verdict: accepted
  objects:
    ClusterRole reader:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: reader}
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
cluster-resource-allowed-and-denied: {verdict: rejected, message: 'resource rbac.authorization.k8s.io:ClusterRole is not permitted
    in project team'}
namespaced-resource-denied: {verdict: rejected, message: 'resource :ConfigMap is not permitted in project team'}
other-namespaced-resource-denied:
  verdict: accepted
  objects:
    ConfigMap shop/settings:
      apiVersion: v1
      data: {color: red}
      kind: ConfigMap
      metadata: {name: settings}
namespaced-resource-not-allowed: {verdict: rejected, message: 'resource :ConfigMap is not permitted in project team'}
