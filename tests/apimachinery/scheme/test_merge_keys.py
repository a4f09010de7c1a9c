"""Which lists strategic merge patches merge."""

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme import kinds
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apimachinery.scheme.merge_keys import merge_keys

METADATA = {"metadata.ownerReferences": "uid", "metadata.finalizers": ""}


@pytest.mark.parametrize(
    ("kind", "own"),
    [
        (kinds.CONFIG_MAP, {}),
        (kinds.NAMESPACE, {"status.conditions": "type"}),
        (kinds.SERVICE_ACCOUNT, {"secrets": "name"}),
        (kinds.VALIDATING_WEBHOOKS, {"webhooks": "name", "webhooks.matchConditions": "name"}),
        (kinds.VALIDATING_POLICY, {"spec.matchConditions": "name", "spec.variables": "name"}),
        (kinds.ROLE, {}),
    ],
)
def test_merge_keys(kind: BuiltinKind, own: dict[str, str]) -> None:
    assert merge_keys(kind.type_name, DEFAULT) == {**METADATA, **own}


def test_recursive_types_terminate() -> None:
    assert merge_keys(kinds.CUSTOM_RESOURCE_DEFINITION.type_name, DEFAULT).items() >= METADATA.items()
