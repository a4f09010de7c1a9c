apiVersion: v1
kind: ServiceAccount
metadata:
  name: shirt-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: shirt-operator
rules:
- {apiGroups: [shop.example.com], resources: [shirts], verbs: [watch]}
- {apiGroups: [shop.example.com], resources: [shirts/status], verbs: [patch]}
- {apiGroups: [""], resources: [configmaps], verbs: [create, list, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: shirt-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: shirt-operator}
subjects:
- {kind: ServiceAccount, name: shirt-operator, namespace: {{ .Release.Namespace }}}
