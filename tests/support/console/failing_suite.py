"""A suite with an operator that makes several ordinary mistakes. `failed_trace` runs it to get a real trace."""

from contextlib import suppress

from lightkube import ApiError, Client, KubeConfig
from lightkube.generic_resource import create_namespaced_resource
from lightkube.models.core_v1 import ObjectReference
from lightkube.models.meta_v1 import ObjectMeta, OwnerReference
from lightkube.resources.core_v1 import ConfigMap, Event, Secret
from lightkube.types import PatchType

Database = create_namespaced_resource("demo.example.com", "v1", "Database", "databases")
MANIFESTS = """\
{apiVersion: v1, kind: ServiceAccount, metadata: {name: operator}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: operator}
rules:
  - {apiGroups: [demo.example.com], resources: [databases, databases/status], verbs: [get, patch]}
  - {apiGroups: [""], resources: [configmaps, events], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: operator}
roleRef: {kind: Role, name: operator}
subjects: [{kind: ServiceAccount, name: operator}]
---
{apiVersion: demo.example.com/v1, kind: Database, metadata: {name: orders}, spec: {engine: postgres, storageGiB: 10}}
"""


def reconcile(client, name):
    database = client.get(Database, name)
    reference = {"apiVersion": database.apiVersion, "kind": database.kind, "name": name}
    client.patch(Database, name, {"metadata": {"finalizers": ["demo.example.com/backup"]}}, patch_type=PatchType.MERGE)
    with suppress(ApiError):
        client.get(ConfigMap, "defaults")
    owned = ObjectMeta(name=name, ownerReferences=[OwnerReference(**reference, uid=name)])
    client.create(ConfigMap(metadata=owned, data={"engine": database.spec["engine"]}))
    with suppress(ApiError):
        client.create(Secret(metadata=ObjectMeta(name=name), stringData={"password": "not-so-secret"}))
    status = {"phase": "Ready", "endpointURL": f"{name}.default.svc"}
    client.patch(Database.Status, name, {"status": status}, patch_type=PatchType.MERGE)
    about = ObjectReference(**reference, namespace="default")
    client.create(Event(metadata=ObjectMeta(name=name), involvedObject=about, reason="Provisioned", message="It is up"))


def test_database_is_accepted(apiserver):
    apiserver.apply(MANIFESTS)


def test_database_gets_its_config(apiserver):
    apiserver.apply(MANIFESTS)
    config = KubeConfig.from_file(apiserver.kubeconfig_for("operator"))
    options = {"field_manager": "database-operator", "namespace": "default", "trust_env": False}
    reconcile(Client(config, **options), "orders")
    apiserver.wait_until_idle()
    apiserver.wait_for("ConfigMap", "orders", timeout=0.5)
