"""Converts HorizontalPodAutoscalers between autoscaling/v1 and v2.

Fields that v1 lacks, such as ``spec.behavior``, are carried as JSON in ``autoscaling.alpha.kubernetes.io/``
annotations.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apiserver.resources.autoscaling.metrics import cpu_metric

_PREFIX: Final = "autoscaling.alpha.kubernetes.io/"
_ANNOTATIONS: Final = {
    _PREFIX + "metrics": ("spec", "metrics"),
    _PREFIX + "behavior": ("spec", "behavior"),
    _PREFIX + "current-metrics": ("status", "currentMetrics"),
    _PREFIX + "conditions": ("status", "conditions"),
}
"""The v2 field that each annotation holds."""

_RESOURCE_FIELDS: Final = {
    "name": "name",
    "{}AverageUtilization": "{}.averageUtilization",
    "{}AverageValue": "{}.averageValue",
}
_SOURCE_FIELDS: Final = {
    "object": {
        "target": "describedObject",
        "metricName": "metric.name",
        "{}Value": "{}.value",
        "selector": "metric.selector",
        "averageValue": "{}.averageValue",
    },
    "pods": {"metricName": "metric.name", "{}AverageValue": "{}.averageValue", "selector": "metric.selector"},
    "resource": _RESOURCE_FIELDS,
    "containerResource": _RESOURCE_FIELDS | {"container": "container"},
    "external": {
        "metricName": "metric.name",
        "metricSelector": "metric.selector",
        "{}Value": "{}.value",
        "{}AverageValue": "{}.averageValue",
    },
}
"""The v2 path of each field of a v1 metric source. The braces stand for a role: ``target`` or ``current``."""
_ROLES: Final = {"metrics": "target", "currentMetrics": "current"}
_REQUIRED_QUANTITIES: Final = {
    "object": ("targetValue", "currentValue"),
    "pods": ("targetAverageValue", "currentAverageValue"),
    "resource": ("currentAverageValue",),
    "containerResource": ("currentAverageValue",),
    "external": ("currentValue",),
}
"""The v1 fields that are 0 instead of absent."""
_RULE_FIELDS: Final = ("stabilizationWindowSeconds", "selectPolicy", "policies", "tolerance")


def without_conversion_annotations(metadata: JsonObject) -> JsonObject:
    """Return a copy of an HPA's metadata without the annotations in which autoscaling/v1 carries v2-only fields."""
    annotations = {key: value for key, value in metadata.get("annotations", {}).items() if key not in _ANNOTATIONS}
    result = metadata | {"annotations": annotations}
    if not annotations:
        del result["annotations"]
    return result


def to_v1(obj: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return the autoscaling/v1 form of a v2 HorizontalPodAutoscaler, leaving the input unchanged."""
    spec, status = dict(obj["spec"]), dict(obj["status"])
    metrics = spec.get("metrics", [])
    spec["targetCPUUtilizationPercentage"] = _cpu_utilization(metrics, "target")
    spec["metrics"] = [metric for metric in metrics if _cpu_utilization([metric], "target") is None]
    status["currentCPUUtilizationPercentage"] = _cpu_utilization(
        reversed(status.get("currentMetrics") or []), "current"
    )
    content = {"spec": spec, "status": status}
    metadata = without_conversion_annotations(obj["metadata"])
    for key, (section, field) in _ANNOTATIONS.items():
        if value := content[section].pop(field, None):
            annotations = metadata.get("annotations", {}) | {key: json.encode(_field_to_v1(field, value)).decode()}
            metadata["annotations"] = dict(sorted(annotations.items()))
    return _autoscaler("v1", content, kube) | {"metadata": metadata}


def to_v2(obj: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return the autoscaling/v2 form of a v1 HorizontalPodAutoscaler, leaving the input unchanged.

    Fields that v1 carries in annotations are restored. As in kube-apiserver, a malformed annotation is dropped.
    """
    spec, status = dict(obj["spec"]), dict(obj["status"])
    if (current := status.pop("currentCPUUtilizationPercentage", None)) is not None:
        source = {"name": "cpu", "current": {"averageUtilization": current}}
        status["currentMetrics"] = [{"type": "Resource", "resource": source}]
    content = {"spec": spec, "status": status}
    annotations = obj["metadata"].get("annotations", {})
    for key, (section, field) in _ANNOTATIONS.items():
        if key in annotations and (value := _parse_annotation(annotations[key], section, field, kube)):
            content[section][field] = value
    if (target := spec.pop("targetCPUUtilizationPercentage", None)) is not None:
        spec.setdefault("metrics", []).append(cpu_metric(target))
    return _autoscaler("v2", content, kube) | {"metadata": without_conversion_annotations(obj["metadata"])}


def _autoscaler(version: str, content: JsonObject, kube: KubeVersion) -> JsonObject:
    obj = {"kind": "HorizontalPodAutoscaler", "apiVersion": f"autoscaling/{version}", **content}
    return normalize(f"autoscaling.{version}.HorizontalPodAutoscaler", obj, kube=kube)


def _cpu_utilization(metrics: Iterable[JsonObject], role: str) -> int | None:
    sources = (metric["resource"] for metric in metrics if metric["type"] == "Resource" and "resource" in metric)
    values = (source[role] for source in sources if source["name"] == "cpu")
    return next((value["averageUtilization"] for value in values if "averageUtilization" in value), None)


def _field_to_v1(field: str, value: Json) -> Json:
    if field in _ROLES:
        return _convert_metrics(value, _ROLES[field], _source_to_v1)
    if field == "behavior":  # kube-apiserver writes its internal type, which has no JSON tags.
        rules = {name: dict.fromkeys(_RULE_FIELDS) | value[name] for name in ("scaleUp", "scaleDown") if name in value}
        return _change_initials(rules, str.upper)
    return value


def _parse_annotation(annotation: str, section: str, field: str, kube: KubeVersion) -> Json:
    """Parse the JSON annotation in which a v1 HPA carries a v2 field, and return that field's value.

    ``section`` and ``field`` name the v2 field, such as ``spec`` and ``behavior``. A malformed annotation gives
    None.
    """
    try:
        value = json.decode(annotation.encode())
        if field in _ROLES:
            value = _convert_metrics(value, _ROLES[field], _source_to_v2)
        elif field == "behavior":
            value = _change_initials(value, str.lower)
        return _autoscaler("v2", {section: {field: value}}, kube)[section].get(field)
    except json.JsonError, DecodeError:
        return None


def _change_initials(value: Json, change: Callable[[str], str], depth: int = 4) -> Json:
    """Return a copy of a JSON value with ``change`` applied to the first letter of each key, down to ``depth`` levels.

    For example, ``str.upper`` turns a v2 HPA's ``scaleUp`` into ``ScaleUp``, as the v1 behavior annotation spells
    it.
    """
    if depth and isinstance(value, list):
        return [_change_initials(item, change, depth - 1) for item in value]
    if depth and isinstance(value, dict):
        return {change(key[:1]) + key[1:]: _change_initials(item, change, depth - 1) for key, item in value.items()}
    return value


def _convert_metrics(metrics: Json, role: str, convert: Callable[[str, JsonObject, str], JsonObject]) -> Json:
    """Convert a list of HPA metrics between autoscaling/v1 and v2.

    ``convert`` is called on the type-specific field of each metric, such as ``pods`` or ``resource``. ``role`` is
    ``"target"`` for metrics in the spec and ``"current"`` for those in the status. Malformed input is returned
    unchanged, to be rejected when it is decoded.
    """
    if not isinstance(metrics, list) or not all(isinstance(metric, dict) for metric in metrics):
        return metrics
    return [
        metric
        | {name: convert(name, metric[name], role) for name in _SOURCE_FIELDS if isinstance(metric.get(name), dict)}
        for metric in metrics
    ]


def _source_fields(source_name: str, role: str) -> Iterator[tuple[str, str, str, str | None]]:
    """Yield the autoscaling/v1 and v2 names of each field in one type of HPA metric, such as ``pods``.

    For example, ``("metricName", "metric", "name", None)`` means that v1's ``metricName`` is v2's ``metric.name``
    and has no default. The second item is "" if the v2 field is not nested. ``role`` is ``"target"`` for metrics in
    the spec and ``"current"`` for those in the status.
    """
    for pattern, path in _SOURCE_FIELDS[source_name].items():
        name, (parent, _, leaf) = pattern.format(role), path.format(role).rpartition(".")
        yield name, parent, leaf, "0" if name in _REQUIRED_QUANTITIES[source_name] else None


def _source_to_v1(source_name: str, source: JsonObject, role: str) -> JsonObject:
    return {
        name: value
        for name, parent, leaf, default in _source_fields(source_name, role)
        if (value := (source[parent] if parent else source).get(leaf, default)) is not None
    }


def _source_to_v2(source_name: str, source: JsonObject, role: str) -> JsonObject:
    result: JsonObject = {role: {}}
    for name, parent, leaf, default in _source_fields(source_name, role):
        if (value := source.get(name, default)) is not None:
            (result.setdefault(parent, {}) if parent else result)[leaf] = value
    if role == "target":
        result[role]["type"] = _target_type(result[role])
    return result


def _target_type(target: JsonObject) -> str:
    if "averageUtilization" in target:
        return "Utilization"
    return "Value" if target.keys() == {"value"} else "AverageValue"
