"""The path and query parameters that the OpenAPI documents list for each operation, such as list or patch."""

from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.openapi.builtin_schemas import descriptions

_LIST_OPTIONS: Final = {
    "allowWatchBookmarks": "boolean",
    "continue": "string",
    "fieldSelector": "string",
    "labelSelector": "string",
    "limit": "integer",
    "resourceVersion": "string",
    "resourceVersionMatch": "string",
    "sendInitialEvents": "boolean",
    "shardSelector": "string",
    "timeoutSeconds": "integer",
    "watch": "boolean",
}
_WRITE_OPTIONS: Final = {"dryRun": "string", "fieldManager": "string", "fieldValidation": "string"}
_OPTIONS_BY_ACTION: Final = {
    "get": {"resourceVersion": "string"},
    "list": _LIST_OPTIONS,
    "deletecollection": _LIST_OPTIONS,
    "post": _WRITE_OPTIONS,
    "put": _WRITE_OPTIONS,
    "patch": {**_WRITE_OPTIONS, "force": "boolean"},
    "delete": {
        "dryRun": "string",
        "gracePeriodSeconds": "integer",
        "ignoreStoreReadErrorWithClusterBreakingPotential": "boolean",
        "orphanDependents": "boolean",
        "propagationPolicy": "string",
    },
}
_BUILTIN_OPTIONS: Final = _OPTIONS_BY_ACTION | {
    "get": {},
    "deletecollection": {
        **{name: _LIST_OPTIONS[name] for name in _LIST_OPTIONS.keys() - {"allowWatchBookmarks", "watch"}},
        **_OPTIONS_BY_ACTION["delete"],
    },
}


class Parameter(NamedTuple):
    """A request parameter, whose ``location`` is ``query`` or ``path``."""

    name: str
    type: str
    description: str
    location: str = "query"


def parameters_for(action: str, path: str, kind: str, kube: KubeVersion, *, builtin: bool) -> frozenset[Parameter]:
    """Return the OpenAPI parameters of an operation.

    ``action`` is its ``x-kubernetes-action``, such as ``list`` or ``put``, and ``path`` is a template such as
    ``/api/v1/nodes/{name}``. ``builtin`` is False for custom resources, whose parameters differ slightly.
    """
    parameters = _common_parameters(action, "{namespace}" in path, builtin, kube)
    return parameters | {Parameter("name", "string", f"name of the {kind}", "path")} if "{name}" in path else parameters


@cache
def _common_parameters(action: str, has_namespace: bool, builtin: bool, kube: KubeVersion) -> frozenset[Parameter]:
    described = descriptions()["parameters"]
    options = (_BUILTIN_OPTIONS if builtin else _OPTIONS_BY_ACTION)[action]
    parameters = [
        Parameter(name, json_type, described.get(f"{name}.{action}") or described[name])
        for name, json_type in {**options, "pretty": "string"}.items()
        if name != "shardSelector" or kube.has(Feature.SHARD_SELECTOR)
    ]
    if has_namespace:
        parameters.append(Parameter("namespace", "string", described["namespace"], "path"))
    return frozenset(parameters)
