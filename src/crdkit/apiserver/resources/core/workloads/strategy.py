"""The base class for the defaults and validation of kinds with a pod template, such as Deployment and Job."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.tables.builder import build_table
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.pod.defaults import set_spec_defaults
from crdkit.apiserver.resources.core.pod.template import drop_disabled_template_fields
from crdkit.apiserver.resources.core.pod.warnings import pod_warnings
from crdkit.apiserver.resources.core.workloads.columns import container_columns, selector_column
from crdkit.apiserver.resources.core.workloads.pod_groups import validate_group_annotations, validate_same_annotations
from crdkit.apiserver.resources.core.workloads.validation import WorkloadScope, validate_collision_count

TEMPLATE: Final = SPEC / "template"


class WorkloadStrategy(BuiltinStrategy):
    """The base class for kinds with a pod template, such as Deployment.

    It sets the template's defaults and warns about deprecated or ineffective pod settings. Subclasses set
    ``spec_check``, or override `validate_spec`, with checks that include `validate_pod_template`.
    """

    tracks_generation = True
    metadata_rules = MetadataRules(standard_finalizers=True)
    template_path = TEMPLATE
    warns_about_name = True
    """Whether a name that is not a DNS label causes a warning."""
    group_annotations: tuple[str, ...] = ()
    """The immutable annotations that assign the kind's pods to a pod group."""

    def pod_template(self, obj: JsonObject) -> JsonObject:
        """Return an object's pod template."""
        template: JsonObject = obj["spec"]["template"]
        return template

    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterable[FieldError]:
        """Validate a workload's spec, on create (``old`` is None) and on update."""
        return self.spec_check(obj["spec"], SPEC, self.spec_scope(old)) if self.spec_check else ()

    def spec_scope(self, old: JsonObject | None) -> WorkloadScope:
        """Return the context for the checks of a spec, given the stored object, or None on create."""
        return WorkloadScope(self.kube, old["spec"] if old else {}, self.options["allow_privileged"])

    def spec_warnings(self, obj: JsonObject) -> Iterable[str]:
        """Return the API warnings for a new or changed workload spec. By default, only the pod template is checked."""
        return pod_warnings(self.pod_template(obj), self.template_path, self.kube)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if template := self.pod_template(obj):
            set_spec_defaults(template["spec"], self.kube)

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
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_spec(obj, None)
        if self.group_annotations:
            yield from validate_group_annotations(obj, None, ROOT, self.kube)

    @override
    def validate_metadata_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from super().validate_metadata_update(new, old)
        yield from validate_same_annotations(self.group_annotations, new, old, self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return [*self.validate_spec(new, old), *self.validate_unchanged(new, old, *self.immutable_paths)]

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return [*super().validate_status_update(new, old), *validate_collision_count(new, old)]

    @override
    def table(self) -> Table:
        """Return ``table_columns`` and the Containers, Images and Selector columns of ``kubectl get -o wide``."""
        wide = *container_columns(self.pod_template), selector_column(self.scale_selector)
        return build_table(*self.table_columns, *wide)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if old is None and self.warns_about_name and (reasons := names.dns1123_label(new["metadata"]["name"])):
            yield (
                field_warning(
                    METADATA / "name",
                    "this is used in Pod names and hostnames, which can result in surprising behavior; "
                    f"a DNS label is recommended: {fmt.format_value(reasons)}",
                )
            )
        if old is None or new["metadata"].get("generation") != old["metadata"].get("generation"):
            yield from self.spec_warnings(new)
