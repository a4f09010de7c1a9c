apiVersion: v1
kind: ServiceAccount
metadata: {name: website-operator, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: website-operator, namespace: default}
rules:
- {apiGroups: [""], resources: [services], verbs: [create, list, patch, watch]}
- {apiGroups: [apps], resources: [deployments], verbs: [create, list, patch, watch]}
- {apiGroups: [example.com], resources: [websites], verbs: [list, patch, watch]}
- {apiGroups: [example.com], resources: [websites/finalizers], verbs: [update]}
- {apiGroups: [example.com], resources: [websites/status], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: website-operator, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: website-operator}
subjects:
- {kind: ServiceAccount, name: website-operator, namespace: default}
