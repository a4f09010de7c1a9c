package main

import (
	"context"
	"flag"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/envtest/komega"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
)

var (
	garbageCollection = flag.Bool("garbage-collection", false, "the API server deletes dependents of deleted owners")
	api               client.Client
	config            *rest.Config
)

// TestMain starts an API server with envtest, and runs the operator against it during the tests.
func TestMain(m *testing.M) {
	ctrl.SetLogger(zap.New())
	SetDefaultEventuallyTimeout(20 * time.Second)

	environment := &envtest.Environment{CRDDirectoryPaths: []string{"crd.yaml"}, ErrorIfCRDPathMissing: true}
	var err error
	config, err = environment.Start()
	must(err)
	defer func() { must(environment.Stop()) }()
	api, err = client.New(config, client.Options{})
	must(err)
	komega.SetClient(api)

	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan error)
	go func() { stopped <- run(ctx, config) }()
	m.Run()
	cancel()
	must(<-stopped)
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// deploy creates a Website and waits for its Deployment and Service.
func deploy(t *testing.T) (*Website, *appsv1.Deployment, *corev1.Service) {
	g := NewWithT(t)
	site := &Website{Spec: WebsiteSpec{Image: "nginx:1.29"}}
	site.Namespace, site.GenerateName = "default", "blog-"
	g.Expect(api.Create(t.Context(), site)).To(Succeed())

	name := metav1.ObjectMeta{Namespace: site.Namespace, Name: site.Name}
	deployment, service := &appsv1.Deployment{ObjectMeta: name}, &corev1.Service{ObjectMeta: name}
	g.Eventually(komega.Get(deployment)).Should(Succeed())
	g.Eventually(komega.Get(service)).Should(Succeed())
	return site, deployment, service
}

func TestCreatesDeploymentAndService(t *testing.T) {
	explainFailure(t, config)
	g := NewWithT(t)
	_, deployment, service := deploy(t)

	g.Expect(*deployment.Spec.Replicas).To(BeEquivalentTo(2), "the default in the CRD")
	g.Expect(service.Spec.Selector).To(Equal(deployment.Spec.Template.Labels))
}

func TestReportsStatus(t *testing.T) {
	explainFailure(t, config)
	g := NewWithT(t)
	site, deployment, service := deploy(t)

	// No pods run, so the test writes the status that the Deployment controller would.
	g.Eventually(komega.UpdateStatus(deployment, func() {
		deployment.Status = appsv1.DeploymentStatus{Replicas: 2, ReadyReplicas: 2}
	})).Should(Succeed())

	expected := WebsiteStatus{ReadyReplicas: 2, ClusterIP: service.Spec.ClusterIP}
	g.Eventually(komega.Object(site)).Should(HaveField("Status", expected))
}

func TestRevertsManualChanges(t *testing.T) {
	explainFailure(t, config)
	g := NewWithT(t)
	_, deployment, _ := deploy(t)

	g.Eventually(komega.Update(deployment, func() { *deployment.Spec.Replicas = 9 })).Should(Succeed())

	g.Eventually(komega.Object(deployment)).Should(HaveField("Spec.Replicas", HaveValue(BeEquivalentTo(2))))
}

func TestRejectsLatestTag(t *testing.T) {
	explainFailure(t, config)
	site := &Website{Spec: WebsiteSpec{Image: "nginx:latest"}}
	site.Namespace, site.Name = "default", "unpinned"

	NewWithT(t).Expect(api.Create(t.Context(), site)).To(MatchError(ContainSubstring("must not use the latest tag")))
}

func TestDeletionRemovesDeploymentAndService(t *testing.T) {
	explainFailure(t, config)
	if !*garbageCollection {
		t.Skip("run with: crdkit envtest --controllers -- go test . -garbage-collection")
	}
	g := NewWithT(t)
	site, deployment, service := deploy(t)

	g.Expect(api.Delete(t.Context(), site)).To(Succeed())

	g.Eventually(komega.Get(deployment)).Should(Satisfy(apierrors.IsNotFound))
	g.Eventually(komega.Get(service)).Should(Satisfy(apierrors.IsNotFound))
}
