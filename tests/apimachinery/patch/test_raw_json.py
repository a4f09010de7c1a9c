"""Literals and field order in patched JSON."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.patch import json_patch, raw_json

ORIGINAL: Any = {"kind": "Thing", "spec": {"names": {"plural": "b", "kind": "<a>"}, "group": "g"}}


def merged(patch: str, *, typed: bool = False) -> str:
    return raw_json.render_merge_patched(patch.encode(), json.loads(patch), ORIGINAL, typed=typed)


def json_patched(*operations: str, typed: bool = False) -> str:
    text = "[" + ",".join(operations) + "]"
    found = json.loads(text)
    return raw_json.render_json_patched(
        text.encode(),
        found,
        deep_copy(ORIGINAL),
        json_patch.apply_patch(deep_copy(ORIGINAL), found, V1_36),
        V1_36,
        typed=typed,
    )


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ("1.0", "1.0"),
        ("1e3", "1e3"),
        ("-0.0", "-0.0"),
        ("18446744073709551616", "18446744073709551616"),
        (r'"\u00e9 é \/"', r'"\u00e9 é \/"'),
        ('"<&>\u2028"', r'"\u003c\u0026\u003e\u2028"'),
        ('{"b": 1, "a": [true, null, {"d": 1, "c": null}]}', '{"a":[true,null,{"d":1}],"b":1}'),
    ],
)
def test_merge_patch_preserves_literals(value: str, text: str) -> None:
    patched = merged(f'{{"x": {value}}}')
    assert (
        patched
        == r'{"kind":"Thing","spec":{"group":"g","names":{"kind":"\u003ca\u003e","plural":"b"}},"x":' + text + "}"
    )


def test_untouched_struct_keeps_its_field_order() -> None:
    assert (
        merged('{"x":1}', typed=True)
        == r'{"kind":"Thing","spec":{"names":{"plural":"b","kind":"\u003ca\u003e"},"group":"g"},"x":1}'
    )
    text = r'{"kind":"Thing","spec":{"group":1,"names":{"plural":"b","kind":"\u003ca\u003e"}}}'
    assert merged('{"spec":{"group":1}}', typed=True) == text
    assert json_patched('{"op":"replace","path":"/spec/group","value":1}', typed=True) == text


def test_json_patch_preserves_added_values() -> None:
    add = '{"op":"add","path":"/spec","value":{"b": 1.50, "a": {"d": null, "c": [1e2]}}}'
    assert json_patched(add) == '{"kind":"Thing","spec":{"b":1.50,"a":{"d":null,"c":[1e2]}}}'
    assert json_patched(add, '{"op":"remove","path":"/spec/b"}') == '{"kind":"Thing","spec":{"a":{"c":[100],"d":null}}}'


@pytest.mark.parametrize(
    ("value", "matches"),
    [
        (r'{"n":1,"f":1.5,"e":1e-7,"b":1e+21,"t":"a\u003cb","u":"é"}', True),
        (r'{"u":"é","n":1,"f":1.5, "e":1e-7,"b":1e+21, "t":"a\u003cb"}', True),
        (r'{"n":1,"f":1.50,"e":1e-7,"b":1e+21,"t":"a\u003cb","u":"é"}', False),
        (r'{"n":1,"f":1.5,"e":1e-07,"b":1e+21,"t":"a\u003cb","u":"é"}', False),
        (r'{"n":1,"f":1.5,"e":1e-7,"b":1e21,"t":"a\u003cb","u":"é"}', False),
        (r'{"n":1,"f":1.5,"e":1e-7,"b":1e+21,"t":"a<b","u":"é"}', False),
        (r'{"n":1,"f":1.5,"e":1e-7,"b":1e+21,"t":"a\u003cb","u":"\u00e9"}', False),
    ],
)
def test_literals_are_compared_with_go_encoding(value: str, matches: bool) -> None:
    original = {"x": {"n": 1, "f": 1.5, "e": 1e-7, "b": 1e21, "t": "a<b", "u": "é"}}
    assert passes(f'[{{"op":"test","path":"/x","value":{value}}}]', original) is matches


@pytest.mark.parametrize(("value", "matches"), [("1.0", True), ("1", False), ("1.00", False)])
def test_literals_are_compared_with_earlier_operations(value: str, matches: bool) -> None:
    patch = f'[{{"op":"add","path":"/x","value":[1.0]}},{{"op":"test","path":"/x/0","value":{value}}}]'
    assert passes(patch, {}) is matches


def passes(patch: str, original: Any) -> bool:
    try:
        raw_json.check_tests(patch.encode(), json.loads(patch), original, V1_36)
    except json_patch.TestFailed:
        return False
    return True


@pytest.mark.parametrize("value", ['"node-0"', '"1.2"', "1.5", '"a<b"', "[1.5]", '{"a":1.5}'])
def test_testing_a_missing_field_fails(value: str) -> None:
    assert not passes(f'[{{"op":"test","path":"/spec/missing","value":{value}}}]', {"spec": {}})


def test_malformed_operation_is_left_to_the_patch_itself() -> None:
    assert passes('[{"op":[1.5]}]', {})
