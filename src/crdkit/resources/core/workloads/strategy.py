"""The base class for the defaults and validation of kinds with a pod template, such as Deployment and Job."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from typing_extensions import override

from crdkit.gocompat import fmt
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.resources.builtin.checks import SPEC
from crdkit.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.resources.core.pod.template import (
    drop_disabled_template_fields,
    set_template_defaults,
    template_warnings,
    validate_template,
)

TEMPLATE: Final = SPEC / "template"


class WorkloadStrategy(BuiltinStrategy):
    """The base class for kinds with a pod template, such as Deployment.

    It sets the template's defaults and warns about deprecated or ineffective pod settings. Subclasses implement
    `validate_spec` and call `validate_pod_template` from there.
    """

    tracks_generation = True
    metadata_rules = MetadataRules(standard_finalizers=True)
    template_path = TEMPLATE
    warns_about_name = True
    """Whether a name that is not a DNS label causes a warning."""

    def pod_template(self, obj: JsonObject) -> JsonObject:
        """Return an object's pod template."""
        template: JsonObject = obj["spec"]["template"]
        return template

    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterable[FieldError]:
        """Validate a workload's spec, on create (``old`` is None) and on update. Each kind overrides this."""
        return ()

    def validate_pod_template(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        """Validate an object's pod template by the rules that all workloads share."""
        template, previous = self.pod_template(obj), old and self.pod_template(old)
        yield from validate_template(
            template, self.template_path, self.kube, previous, allow_privileged=self.options.allow_privileged
        )

    def spec_warnings(self, obj: JsonObject) -> Iterable[str]:
        """Return the API warnings for a new or changed workload spec. By default, only the pod template is checked."""
        return template_warnings(self.pod_template(obj), self.template_path, self.kube)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if template := self.pod_template(obj):
            set_template_defaults(template)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        self.drop_disabled_fields(obj, None)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        self.drop_disabled_fields(new, old)

    def drop_disabled_fields(self, new: JsonObject, old: JsonObject | None) -> None:
        """Remove the spec fields whose feature gates are off, unless the old object uses them."""
        if template := self.pod_template(new):
            drop_disabled_template_fields(template, old and self.pod_template(old), self.kube)

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        if not self.kube.has(Feature.TERMINATING_REPLICAS) and "terminatingReplicas" not in old["status"]:
            new["status"].pop("terminatingReplicas", None)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return self.validate_spec(obj, None)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return self.validate_spec(new, old)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if old is None and self.warns_about_name and (reasons := names.dns1123_label(new["metadata"]["name"])):
            yield (
                "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; "
                f"a DNS label is recommended: {fmt.format_value(reasons)}"
            )
        if old is None or new["metadata"].get("generation") != old["metadata"].get("generation"):
            yield from self.spec_warnings(new)
