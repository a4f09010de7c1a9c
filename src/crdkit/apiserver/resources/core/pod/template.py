"""Feature gates and validation for the pod templates in Deployments, Jobs and other workloads."""

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.updates import without_existing
from crdkit.apiserver.resources.core.pod.gated_fields import drop_disabled_spec_fields
from crdkit.apiserver.resources.core.pod.validation.common import PodScope
from crdkit.apiserver.resources.core.pod.validation.spec import TEMPLATE


def drop_disabled_template_fields(template: JsonObject, old: JsonObject | None, kube: KubeVersion) -> None:
    """Remove a pod template's fields whose feature gates are off, unless the stored template already sets them."""
    drop_disabled_spec_fields(template["spec"], old["spec"] if old else {}, kube)


def validate_template(
    template: JsonObject,
    path: FieldPath,
    kube: KubeVersion,
    old: JsonObject | None = None,
    *,
    allow_privileged: bool = True,
) -> list[FieldError]:
    """Validate a pod template whose defaults have been set.

    On update, ``old`` is the stored template. Errors that it already has are not reported, so that an object written
    by another Kubernetes release can still be updated.
    """
    existing = TEMPLATE(old, path, PodScope(kube, old["spec"])) if old else ()
    scope = PodScope(kube, template["spec"], allow_privileged, old_spec=old["spec"] if old else {})
    return without_existing(TEMPLATE(template, path, scope), existing, kube)
