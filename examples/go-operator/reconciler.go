package main

import (
	"context"

	apps "k8s.io/client-go/applyconfigurations/apps/v1"
	core "k8s.io/client-go/applyconfigurations/core/v1"
	meta "k8s.io/client-go/applyconfigurations/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type reconciler struct{ client.Client }

// Reconcile applies a Website's Deployment and Service, and copies their state to its status.
func (r reconciler) Reconcile(ctx context.Context, site *Website) (ctrl.Result, error) {
	if site.DeletionTimestamp != nil {
		return ctrl.Result{}, nil
	}
	deployment, service := deploymentFor(site), serviceFor(site)
	if err := r.Apply(ctx, deployment, client.ForceOwnership); err != nil {
		return ctrl.Result{}, err
	}
	if err := r.Apply(ctx, service, client.ForceOwnership); err != nil {
		return ctrl.Result{}, err
	}

	patch := client.MergeFrom(site.DeepCopyObject().(*Website))
	site.Status = WebsiteStatus{ClusterIP: *service.Spec.ClusterIP}
	if ready := deployment.Status.ReadyReplicas; ready != nil {
		site.Status.ReadyReplicas = *ready
	}
	return ctrl.Result{}, client.IgnoreNotFound(r.Status().Patch(ctx, site, patch))
}

func deploymentFor(site *Website) *apps.DeploymentApplyConfiguration {
	pod := core.PodSpec().WithContainers(core.Container().WithName("web").WithImage(site.Spec.Image))
	spec := apps.DeploymentSpec().
		WithReplicas(site.Spec.Replicas).
		WithSelector(meta.LabelSelector().WithMatchLabels(podLabels(site))).
		WithTemplate(core.PodTemplateSpec().WithLabels(podLabels(site)).WithSpec(pod))
	return apps.Deployment(site.Name, site.Namespace).WithOwnerReferences(ownedBy(site)).WithSpec(spec)
}

func serviceFor(site *Website) *core.ServiceApplyConfiguration {
	spec := core.ServiceSpec().WithSelector(podLabels(site)).WithPorts(core.ServicePort().WithPort(80))
	return core.Service(site.Name, site.Namespace).WithOwnerReferences(ownedBy(site)).WithSpec(spec)
}

func podLabels(site *Website) map[string]string {
	return map[string]string{"web.example.com/website": site.Name}
}

func ownedBy(site *Website) *meta.OwnerReferenceApplyConfiguration {
	return meta.OwnerReference().
		WithAPIVersion(groupVersion.String()).
		WithKind("Website").
		WithName(site.Name).
		WithUID(site.UID).
		WithController(true)
}
