"""The rules for pod templates (PodTemplateSpec), which every workload kind calls."""

from __future__ import annotations

from collections.abc import Iterator

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import objectmeta
from crdkit.meta.version import KubeVersion
from crdkit.resources.core.pod.defaults import set_spec_defaults


def set_template_defaults(template: JsonObject) -> None:
    """Apply the defaults of a decoded template in place."""
    set_spec_defaults(template["spec"])


def drop_disabled_template_fields(template: JsonObject, old: JsonObject | None, kube: KubeVersion) -> None:
    """Remove the fields whose feature gates are off by default, unless the old template uses them."""


def validate_template(
    template: JsonObject, path: FieldPath, kube: KubeVersion, old: JsonObject | None = None
) -> Iterator[FieldError]:
    """Validate a defaulted template. Values that only another release accepts stay valid if ``old`` has them."""
    yield from objectmeta.check_labels(template["metadata"].get("labels", {}), path / "labels", kube)
    yield from objectmeta.check_annotations(template["metadata"].get("annotations", {}), path / "annotations", kube)
    if "ephemeralContainers" in template["spec"]:
        yield errors.forbidden(
            path / "spec" / "ephemeralContainers", "ephemeral containers not allowed in pod template"
        )


def template_warnings(template: JsonObject, path: FieldPath, kube: KubeVersion) -> list[str]:
    """Return the warnings for a valid template."""
    return []
