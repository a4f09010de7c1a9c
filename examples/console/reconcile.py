"""Act once as the operator of the demo, so that the console has owned objects, events and changes to show.

Start ``crdkit ui examples/console``, then run this script with the kubeconfig path that it prints as the argument.
"""

import secrets
import sys
from datetime import UTC, datetime

from lightkube import ALL_NS, Client, KubeConfig
from lightkube.generic_resource import create_namespaced_resource
from lightkube.models.core_v1 import ObjectReference
from lightkube.models.meta_v1 import ObjectMeta, OwnerReference
from lightkube.resources.core_v1 import ConfigMap, Event, Secret
from lightkube.types import PatchType

Database = create_namespaced_resource("demo.example.com", "v1", "Database", "databases")


def reconcile(client, database):
    name, namespace = database.metadata.name, database.metadata.namespace
    reference = {"apiVersion": database.apiVersion, "kind": database.kind, "name": name, "uid": database.metadata.uid}
    owned = ObjectMeta(name=name, namespace=namespace, ownerReferences=[OwnerReference(**reference, controller=True)])
    client.apply(ConfigMap(metadata=owned, data={"engine": database.spec["engine"]}))
    client.apply(Secret(metadata=owned, stringData={"password": secrets.token_hex(8)}))

    status = {"phase": "Ready", "endpoint": f"{name}.{namespace}.svc"}
    client.patch(Database.Status, name, {"status": status}, namespace=namespace, patch_type=PatchType.MERGE)
    event = Event(
        metadata=ObjectMeta(generateName=f"{name}-", namespace=namespace),
        involvedObject=ObjectReference(**reference, namespace=namespace),
        type="Normal",
        reason="Provisioned",
        message=f"Accepting connections at {status['endpoint']}",
        lastTimestamp=datetime.now(UTC),
    )
    client.create(event)


def main(kubeconfig):
    client = Client(KubeConfig.from_file(kubeconfig), field_manager="database-operator", trust_env=False)
    for database in client.list(Database, namespace=ALL_NS):
        reconcile(client, database)
    scale_up = {"spec": {"replicas": 5}}
    client.patch(Database, "orders", scale_up, namespace="shop", patch_type=PatchType.MERGE, field_manager="autoscaler")


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) == 2 else sys.exit(__doc__))
