module example.com/website-operator

go 1.26.0

require (
	github.com/onsi/gomega v1.39.0
	k8s.io/api v0.36.0
	k8s.io/apimachinery v0.36.0
	k8s.io/client-go v0.36.0
	sigs.k8s.io/controller-runtime v0.24.1
)
