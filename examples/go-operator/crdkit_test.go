package main // Copy this file beside your tests, and give it their package.

import (
	"context"
	"time"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
)

// crdkitTest is what *testing.T and Ginkgo's GinkgoT() have in common.
type crdkitTest interface {
	Name() string
	Failed() bool
	Cleanup(func())
	Log(...any)
}

// explainFailure logs what the API server saw from now on, if the test fails. Call it first in a test:
//
//	explainFailure(t, cfg)
//
// With Ginkgo, call it once for the whole suite:
//
//	var _ = BeforeEach(func() { explainFailure(GinkgoT(), cfg) })
//
// A test that calls t.Parallel() shares its server with others, so it passes its own namespace too.
// On a real kube-apiserver, this logs nothing.
func explainFailure(t crdkitTest, config *rest.Config, namespace ...string) {
	since := time.Now().UTC().Format(time.RFC3339Nano)
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		request := discovery.NewDiscoveryClientForConfigOrDie(config).RESTClient().Get().
			AbsPath("/crdkit/summary").Param("since", since).Param("test", t.Name())
		if len(namespace) > 0 {
			request = request.Param("namespace", namespace[0])
		}
		if summary, err := request.DoRaw(context.Background()); err == nil {
			t.Log(string(summary))
		}
	})
}
