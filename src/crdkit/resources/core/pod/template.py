"""The rules for pod templates (PodTemplateSpec), which every workload kind calls."""

from __future__ import annotations

from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.resources.core.pod.defaults import set_spec_defaults
from crdkit.resources.core.pod.gated_fields import drop_disabled_spec_fields
from crdkit.resources.core.pod.validation.common import PodScope, without_existing
from crdkit.resources.core.pod.validation.spec import TEMPLATE
from crdkit.resources.core.pod.warnings import pod_warnings


def set_template_defaults(template: JsonObject) -> None:
    """Apply the defaults of a decoded template in place."""
    set_spec_defaults(template["spec"])


def drop_disabled_template_fields(template: JsonObject, old: JsonObject | None, kube: KubeVersion) -> None:
    """Remove the fields whose feature gates are off by default, unless the old template uses them."""
    drop_disabled_spec_fields(template["spec"], old["spec"] if old else {}, kube)


def validate_template(
    template: JsonObject,
    path: FieldPath,
    kube: KubeVersion,
    old: JsonObject | None = None,
    *,
    allow_privileged: bool = True,
) -> list[FieldError]:
    """Validate a defaulted template. Values that only another release accepts stay valid if ``old`` has them."""
    existing = TEMPLATE(old, path, PodScope(kube, old["spec"])) if old else ()
    return without_existing(TEMPLATE(template, path, PodScope(kube, template["spec"], allow_privileged)), existing)


def template_warnings(template: JsonObject, path: FieldPath, kube: KubeVersion) -> list[str]:
    """Return the warnings for a valid template."""
    return pod_warnings(template, path, kube)
