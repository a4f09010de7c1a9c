"""Gives each Blog a ConfigMap and, if it asks for metrics, a Service. It has a bug, for crdkit explore to find."""

from lightkube import Client
from lightkube.generic_resource import create_namespaced_resource
from lightkube.resources.core_v1 import ConfigMap, Service

Blog = create_namespaced_resource("example.com", "v1", "Blog", "blogs")
client = Client(field_manager="blogs")


def child_metadata(blog, name):
    """Return the metadata of an object that belongs to a Blog."""
    owner = {"apiVersion": "example.com/v1", "kind": "Blog", "name": blog.metadata.name, "uid": blog.metadata.uid}
    return {"name": name, "namespace": blog.metadata.namespace, "ownerReferences": [owner]}


def reconcile(blog):
    """Create or update the objects of a Blog."""
    name = blog.metadata.name
    settings = {"metadata": child_metadata(blog, name), "data": {"title": blog.spec["title"]}}
    client.apply(ConfigMap.from_dict(settings), force=True)
    if blog.spec["metrics"]:
        service = {"metadata": child_metadata(blog, f"{name}-metrics"), "spec": {"ports": [{"port": 9090}]}}
        client.apply(Service.from_dict(service), force=True)


for event, changed in client.watch(Blog, namespace="*"):
    if event != "DELETED":
        reconcile(changed)
