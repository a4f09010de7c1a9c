"""Every field that the type tables mark with a feature gate is dropped exactly if the gate is off."""

import pytest

from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import SUPPORTED, V1_37
from crdkit.apimachinery.scheme.feature_gates import known_gates
from crdkit.apimachinery.scheme.kinds import known_kinds
from crdkit.apimachinery.scheme.types import json_fields, split_container
from crdkit.apiserver.resources.builtin.gated_fields import drop_disabled_fields


def gated_objects(type_name, kube):
    """Yield, for each marked field in or below a type, its gates and objects with and without only that field."""
    for name, field in json_fields(type_name, kube).items():
        container, element = split_container(field.type)
        if "gates" in field.options:
            yield field.options["gates"].split(","), {name: {}}, {}
        elif name != "volumeClaimTemplates" and not element.startswith(("meta.", "apiextensions.v1.JSON")):
            for gates, *objects in gated_objects(element, kube):
                yield gates, *({name: [it] if container == "[]" else {"k": it} if container else it} for it in objects)


def with_gates(kube, gates, *, on):
    return kube._replace(flipped_gates=frozenset(gate for gate in gates if known_gates(kube)[gate].default != on))


def dropped(type_name, new, old, kube):
    new = deep_copy(new)
    drop_disabled_fields(type_name, new, old, kube)
    return new


@pytest.mark.slow
@pytest.mark.parametrize("kube", SUPPORTED, ids=str)
def test_marked_fields_are_dropped_unless_enabled_or_stored(kube):
    cases = [(kind.type_name, *case) for kind in known_kinds(kube) for case in gated_objects(kind.type_name, kube)]
    all_gates = {gate for _, gates, _, _ in cases for gate in gates}
    on, off = with_gates(kube, all_gates, on=True), with_gates(kube, all_gates, on=False)
    assert len(cases) > 50
    for type_name, _, with_field, without_field in cases:
        assert dropped(type_name, with_field, None, off) == without_field
        assert dropped(type_name, with_field, with_field, off) == with_field
        assert dropped(type_name, with_field, None, on) == with_field


def test_claim_templates_keep_their_fields():
    obj = {"spec": {"volumeClaimTemplates": [{"status": {"healthStatus": {}}}]}}
    assert dropped("apps.v1.StatefulSet", obj, None, V1_37) == obj
