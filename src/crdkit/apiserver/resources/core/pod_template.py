"""Defaults, validation, warnings and table columns for PodTemplates (core/v1)."""

from collections.abc import Iterable
from functools import partial
from typing import Final, override

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import labels_cell
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.pod.defaults import set_spec_defaults
from crdkit.apiserver.resources.core.pod.template import drop_disabled_template_fields, validate_template
from crdkit.apiserver.resources.core.pod.warnings import pod_warnings

_TEMPLATE: Final = ROOT / "template"


def _containers(name: str, obj: JsonObject) -> str:
    return ",".join(container.get(name, "") for container in obj["template"]["spec"]["containers"])


class PodTemplateStrategy(BuiltinStrategy):
    """Defaults and validates PodTemplates, and defines their ``kubectl get`` columns."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    tracks_generation = True
    return_deleted_object = True
    table_columns = (
        NAME_COLUMN,
        column("Containers", "The names of the template's containers.", partial(_containers, "name")),
        column("Images", "The images of the template's containers.", partial(_containers, "image")),
        column(
            "Pod Labels",
            "The labels of the template.",
            lambda obj: labels_cell(obj["template"]["metadata"].get("labels")),
        ),
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        set_spec_defaults(obj["template"]["spec"], self.kube)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        drop_disabled_template_fields(obj["template"], None, self.kube)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        drop_disabled_template_fields(new["template"], old["template"], self.kube)

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return self.validate_update(obj, {})

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_template(
            new["template"],
            _TEMPLATE,
            self.kube,
            old.get("template"),
            allow_privileged=self.options["allow_privileged"],
        )

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        changed = old is None or self.changes_generation(new, old)
        return pod_warnings(new["template"], _TEMPLATE, self.kube) if changed else ()
