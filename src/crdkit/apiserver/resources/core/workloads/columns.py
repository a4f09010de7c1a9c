"""The table columns that workloads share."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.meta.paths import parse_constant
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import TableColumn, column


def count_column(name: str, description: str, path: str, cell_type: str = "integer") -> TableColumn:
    """Return a ``kubectl get`` column that shows the integer field at ``path``, such as ``status.replicas``."""
    section, field = map(str, parse_constant(path))
    return column(name, description, lambda obj: obj[section].get(field, 0), cell_type=cell_type)


def container_columns(pod_template: Callable[[JsonObject], JsonObject]) -> tuple[TableColumn, TableColumn]:
    """Return the Containers and Images columns of ``kubectl get -o wide`` for a workload.

    ``pod_template`` extracts the pod template from an object.
    """

    def join(obj: JsonObject, field: str) -> str:
        return ",".join(container.get(field, "") for container in pod_template(obj)["spec"]["containers"] or ())

    return (
        column("Containers", "The container names of the pod template.", lambda obj: join(obj, "name"), wide=True),
        column("Images", "The container images of the pod template.", lambda obj: join(obj, "image"), wide=True),
    )


def selector_column(selector: Callable[[JsonObject], str]) -> TableColumn:
    """Return the Selector column of ``kubectl get -o wide``. ``selector`` formats an object's label selector."""
    return column("Selector", "The label selector for pods.", lambda obj: selector(obj) or "<none>", wide=True)


READY_COLUMN: Final = column(
    "Ready",
    "The number of ready pods and of desired pods.",
    lambda obj: f"{obj['status'].get('readyReplicas', 0)}/{obj['spec']['replicas']}",
)
REPLICA_COLUMNS: Final = (
    count_column("Desired", "The desired number of pods.", "spec.replicas"),
    count_column("Current", "The number of pods last observed.", "status.replicas"),
    count_column("Ready", "The number of ready pods.", "status.readyReplicas"),
)
