"""The columns of ``kubectl get horizontalpodautoscalers``."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.autoscaling.metrics import SOURCES
from crdkit.apiserver.resources.core.workloads.columns import count_column

_SHOWN_METRICS: Final = 2


def autoscaler_table(to_v2: Callable[[JsonObject], JsonObject]) -> Table:
    """Return the columns of ``kubectl get hpa``. ``to_v2`` converts an object of the served API version to v2."""
    return build_table(
        NAME_COLUMN,
        column("Reference", "The scaled object.", lambda obj: "{kind}/{name}".format(**obj["spec"]["scaleTargetRef"])),
        column("Targets", "The current and target value of each metric.", lambda obj: _targets(to_v2(obj))),
        column("MinPods", "The lowest number of replicas.", lambda obj: str(obj["spec"]["minReplicas"])),
        count_column("MaxPods", "The highest number of replicas.", "spec.maxReplicas", "string"),
        count_column("Replicas", "The number of replicas last observed.", "status.currentReplicas", "string"),
        AGE_COLUMN,
    )


def _targets(obj: JsonObject) -> str:
    metrics, statuses = obj["spec"]["metrics"], iter(obj["status"].get("currentMetrics") or ())
    shown = ", ".join(_format_metric(metric, next(statuses, {})) for metric in metrics[:_SHOWN_METRICS])
    return f"{shown} + {len(metrics) - _SHOWN_METRICS} more..." if len(metrics) > _SHOWN_METRICS else shown


def _format_metric(metric: JsonObject, status: JsonObject) -> str:
    name = SOURCES[metric["type"]]
    source, current = metric[name], status.get(name, {}).get("current")
    label = f"{source['name']}: " if "name" in source else ""
    if "averageValue" in source["target"]:
        field, unit, suffix = "averageValue", "", " (avg)" if name in ("object", "external") else ""
    else:
        field, unit, suffix = ("averageUtilization", "%", "") if label else ("value", "", "")
    if current and field in current:
        observed = f"{current[field]}{unit}"
    else:
        observed = "<unknown>" if current is None or unit or suffix else "<nil>"
    return f"{label}{observed}/{source['target'][field]}{unit}{suffix}"
