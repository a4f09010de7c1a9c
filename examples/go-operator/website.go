package main

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
)

var groupVersion = schema.GroupVersion{Group: "web.example.com", Version: "v1"}

func init() {
	scheme.Scheme.AddKnownTypes(groupVersion, &Website{}, &WebsiteList{})
	metav1.AddToGroupVersion(scheme.Scheme, groupVersion)
}

// Website is the custom resource that crd.yaml defines.
type Website struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec   WebsiteSpec   `json:"spec"`
	Status WebsiteStatus `json:"status,omitzero"`
}

type WebsiteSpec struct {
	Image    string `json:"image"`
	Replicas int32  `json:"replicas,omitempty"`
}

type WebsiteStatus struct {
	ReadyReplicas int32  `json:"readyReplicas"`
	ClusterIP     string `json:"clusterIP"`
}

type WebsiteList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []Website `json:"items"`
}

func (site *Website) DeepCopyObject() runtime.Object {
	clone := *site
	clone.ObjectMeta = *site.ObjectMeta.DeepCopy()
	return &clone
}

func (list *WebsiteList) DeepCopyObject() runtime.Object {
	clone := WebsiteList{TypeMeta: list.TypeMeta, ListMeta: *list.ListMeta.DeepCopy()}
	for _, site := range list.Items {
		clone.Items = append(clone.Items, *site.DeepCopyObject().(*Website))
	}
	return &clone
}
