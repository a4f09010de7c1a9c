"""Builders for a minimal CRD, and helpers that return its validation errors as messages."""

from collections.abc import Callable
from typing import Any

from crdkit.apiextensions.crd import decoding, defaulting, preparing, validation
from crdkit.apimachinery.meta.version import V1_36, KubeVersion

Change = Callable[[dict[str, Any]], object]
NOW = "2026-01-31T12:00:00Z"


def version(name: str = "v1", **fields: Any) -> dict[str, Any]:
    return {
        "name": name,
        "served": True,
        "storage": name == "v1",
        "schema": {"openAPIV3Schema": {"type": "object"}},
        **fields,
    }


def widget(*versions: dict[str, Any], names: dict[str, Any] | None = None, **spec: Any) -> dict[str, Any]:
    """Return a CRD as a client sends it, with ``names`` and ``spec`` merged in."""
    full = {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"plural": "widgets", "kind": "Widget", **(names or {})},
        "versions": list(versions) or [version()],
        **spec,
    }
    name = f"{full['names']['plural']}.{full['group']}"
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": name},
        "spec": full,
    }


def created(sent: dict[str, Any], *, kube: KubeVersion = V1_36) -> dict[str, Any]:
    """Return a CRD as validation sees it on create."""
    crd = decoding.decode(sent, kube=kube).value
    defaulting.set_defaults(crd)
    preparing.prepare_create(crd)
    return crd


def stored(sent: dict[str, Any], *, kube: KubeVersion = V1_36, established: bool = False) -> dict[str, Any]:
    """Return a CRD as it is stored, optionally already established."""
    crd = decoding.normalize(created(sent, kube=kube), kube=kube)
    crd["metadata"]["resourceVersion"] = "101"
    if established:
        status = crd["status"]
        status["acceptedNames"] = dict(crd["spec"]["names"])
        status["conditions"] = [
            {"type": kind, "status": "True", "lastTransitionTime": NOW} for kind in ("NamesAccepted", "Established")
        ]
    return crd


def create_errors(sent: dict[str, Any], *, kube: KubeVersion = V1_36) -> list[str]:
    """Validate the creation of a CRD."""
    return [error.text(kube) for error in validation.validate_create(created(sent, kube=kube), kube=kube)]


def update_errors(old: dict[str, Any], change: Change, *, kube: KubeVersion = V1_36) -> list[str]:
    """Validate an update that applies ``change`` to a stored CRD."""
    new = decoding.decode(old, kube=kube).value
    change(new)
    defaulting.set_defaults(new)
    preparing.prepare_update(new, old, kube=kube)
    return [error.text(kube) for error in validation.validate_update(new, old, kube=kube)]
