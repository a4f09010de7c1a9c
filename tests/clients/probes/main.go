// Lists namespaces in the cluster that one of client-go's usual ways finds.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/homedir"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
)

func load(way string) (*rest.Config, error) {
	if way == "by-name" {
		return clientcmd.BuildConfigFromFlags("", filepath.Join(homedir.HomeDir(), ".kube", "config"))
	}
	if way == "pod-first" {
		if found, err := rest.InClusterConfig(); err == nil {
			return found, nil
		}
	}
	return config.GetConfig()
}

func main() {
	found, err := load(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	api, err := client.New(found, client.Options{})
	if err != nil {
		log.Fatal(err)
	}
	if err := api.List(context.Background(), &corev1.NamespaceList{}); err != nil {
		log.Fatal(err)
	}
}
