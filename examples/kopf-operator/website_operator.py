"""Runs each Website as a Deployment behind a Service."""

import time

import kopf

# Each API takes about a second to import, which would otherwise delay the first handler.
from kubernetes.client import ApiException, AppsV1Api, CoreV1Api, CustomObjectsApi

LABEL = "example.com/website"
# Server-side apply is idempotent, so kopf can safely retry a handler that failed halfway.
APPLY = {"field_manager": "website-operator", "force": True, "_content_type": "application/apply-patch+yaml"}


@kopf.on.startup()
def configure(settings, **_):
    """Keep kopf's state out of the status, and do without permissions on CRDs and namespaces."""
    settings.persistence.progress_storage = kopf.AnnotationsProgressStorage()
    settings.scanning.disabled = True


@kopf.on.create("example.com", "websites", backoff=1)
@kopf.on.update("example.com", "websites", backoff=1)
def reconcile(body, name, namespace, spec, **_):
    """Create or update the Deployment and the Service, unless someone else has one with that name."""
    same_name = {"field_selector": f"metadata.name={name}", "label_selector": f"!{LABEL}"}
    deployments = AppsV1Api().list_namespaced_deployment(namespace, **same_name)
    services = CoreV1Api().list_namespaced_service(namespace, **same_name)
    if deployments.items or services.items:
        raise kopf.PermanentError(f"The name {name} is already in use")
    labels = {LABEL: name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", "image": spec["image"]}]}}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "labels": labels},
        "spec": {"replicas": spec["replicas"], "selector": {"matchLabels": labels}, "template": pod},
    }
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name, "labels": labels},
        "spec": {"selector": labels, "ports": [{"port": 80}]},
    }
    kopf.append_owner_reference([deployment, service], owner=body)
    AppsV1Api().patch_namespaced_deployment(name, namespace, deployment, **APPLY)
    CoreV1Api().patch_namespaced_service(name, namespace, service, **APPLY)


@kopf.on.event("apps", "deployments", labels={LABEL: kopf.PRESENT})
@kopf.on.event("v1", "services", labels={LABEL: kopf.PRESENT})
def restore(event, name, namespace, **_):
    """Repair a Deployment or Service that was changed or deleted, if its Website still exists."""
    if event["type"] in ("MODIFIED", "DELETED"):
        sites = CustomObjectsApi().list_namespaced_custom_object(
            "example.com", "v1", namespace, "websites", field_selector=f"metadata.name={name}"
        )
        for site in sites["items"]:
            if "deletionTimestamp" not in site["metadata"]:
                reconcile(site, name, namespace, site["spec"])


@kopf.on.event("apps", "deployments", labels={LABEL: kopf.PRESENT})
def report_status(event, name, namespace, status, **_):
    """Copy the number of ready pods to the Website."""
    ready = 0 if event["type"] == "DELETED" else status.get("readyReplicas", 0)
    for retries_left in reversed(range(5)):  # kopf does not retry event handlers.
        try:
            CustomObjectsApi().patch_namespaced_custom_object_status(
                "example.com", "v1", namespace, "websites", name, {"status": {"readyReplicas": ready}}
            )
        except ApiException as error:
            if error.status == 404:  # A deleted Website needs no status.
                return
            if not retries_left:
                raise
            time.sleep(1)
        else:
            return
