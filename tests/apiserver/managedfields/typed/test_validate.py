"""Validation against a merge schema."""

from typing import Any

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors, find_errors, validate
from tests.support.apiserver.field_managers import INTEGER, LISTENERS, PORTS, PRESERVE_UNKNOWN, STRING, TAGS, obj

ANY = {"x-kubernetes-int-or-string": True}
ATOMIC_LIST = obj(l={"type": "array", "items": obj(a=STRING)})


def messages(schema: Any, value: Any, kube: KubeVersion = V1_36, *, duplicates: bool = False) -> list[str]:
    type_ = type_converter.from_structural(build(obj(s=schema)), kube).map
    assert type_ is not None
    return [str(mismatch) for mismatch in find_errors(type_.fields["s"], value, duplicates=duplicates)]


@pytest.mark.parametrize(
    ("schema", "value"),
    [
        (STRING, None),
        (INTEGER, 1.5),
        (ANY, "x"),
        (ANY, 1),
        (ANY, {"a": 1}),
        (PRESERVE_UNKNOWN, [1]),
        (PRESERVE_UNKNOWN, {"a": [{"b": None}]}),
        (TAGS, {"tags": None}),
    ],
)
def test_accepted_types(schema: Any, value: Any) -> None:
    if schema is PRESERVE_UNKNOWN and isinstance(value, list):
        assert messages(schema, value) == ["expected map, got &{[1]}"]
    else:
        assert messages(schema, value) == []


@pytest.mark.parametrize(
    ("schema", "value", "message"),
    [
        (INTEGER, "1", "expected numeric (int or float), got string"),
        (INTEGER, {}, "expected numeric (int or float), got map[string]interface {}"),
        (STRING, 5, "expected string, got &value.valueUnstructured{Value:5}"),
        (STRING, ["a"], 'expected string, got &value.valueUnstructured{Value:[]interface {}{"a"}}'),
        ({"type": "boolean"}, "yes", "expected boolean, got &{yes}"),
        ({"type": "string", "format": "date"}, {"a": 1}, "expected any scalar, got &{map[a:1]}"),
        (TAGS, {"tags": {"a": 1}}, ".tags: expected list, got &{map[a:1]}"),
        (ATOMIC_LIST, {"l": [{"a": "x"}, {"b": 1}]}, ".l[1].b: field not declared in schema"),
        (TAGS, {"tags": ["a", "a"]}, '.tags: duplicate entries for key [="a"]'),
        (
            TAGS,
            {"tags": ["a", None]},
            ".tags: element 1: associative list without keys has an element that's an explicit null",
        ),
        (TAGS, {"tags": [{}]}, ".tags: element 0: associative list without keys has an element that's a map type"),
        (TAGS, {"tags": [[]]}, ".tags: element 0: not supported: associative list with lists as elements"),
        (PORTS, {"ports": [None]}, ".ports: element 0: associative list with keys may not have a null element"),
        (PORTS, {"ports": ["a"]}, ".ports: element 0: associative list with keys may not have non-map elements"),
        (
            LISTENERS,
            {"listeners": [{"port": 1}, {"port": 1, "proto": "TCP"}]},
            '.listeners: duplicate entries for key [port=1,proto="TCP"]',
        ),
    ],
)
def test_mismatch_messages(schema: Any, value: Any, message: str) -> None:
    assert messages(schema, value) == [message]


@pytest.mark.parametrize(
    ("kube", "keys", "message"),
    [
        (V1_36, "all key fields [{}] (and doesn't have default values for any key fields)", '"name"'),
        (V1_33, "key field {} (and doesn't have default value)", '"name"'),
    ],
)
def test_list_item_without_keys(kube: KubeVersion, keys: str, message: str) -> None:
    expected = f".ports: element 0: associative list with keys has an element that omits {keys.format(message)}"
    assert messages(PORTS, {"ports": [{"port": 1}]}, kube) == [expected]


def test_one_key_of_several_is_enough_since_1_34() -> None:
    assert messages(LISTENERS, {"listeners": [{"proto": "UDP"}]}) == []
    assert messages(LISTENERS, {"listeners": [{"proto": "UDP"}]}, V1_33) == [
        '.listeners: element 0: associative list with keys has an element that omits key field "port" (and doesn\'t have default value)'
    ]


def test_live_objects_may_have_duplicates() -> None:
    assert messages(TAGS, {"tags": ["a", "a"]}, duplicates=True) == []


def test_undeclared_null_field_is_rejected() -> None:
    type_ = type_converter.from_structural(build(obj(s=STRING)), V1_36)
    validate(type_, {"s": None}, duplicates=True)
    with pytest.raises(ValidationErrors):
        validate(type_, {"t": None}, duplicates=True)
