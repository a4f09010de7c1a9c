"""The cache of compiled rules."""

from typing import Any

import pytest

from crdkit.apiextensions.schema.checks import NO_EXISTING_RULES
from crdkit.apiextensions.schema.rules import compiler
from crdkit.apiextensions.schema.rules.compiler import compile_rule, types_of
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_33, V1_36

NODE = Structural()


def schema(**size: Any) -> Any:
    return {"type": "object", "properties": {"size": {"type": "integer", **size}}}


def compiled(rule: Any, self_schema: Any, kube=V1_36, existing=None) -> compiler.CompiledRule:
    return compile_rule(rule, NODE, types_of(self_schema), kube, existing)


def test_a_validated_rule_is_not_recompiled_for_serving() -> None:
    checked = compiled({"rule": "self.size > 4", "message": "a"}, schema(), V1_36, NO_EXISTING_RULES)
    assert compiled({"rule": "self.size > 4", "message": "b"}, schema()) is checked


@pytest.mark.parametrize(
    ("rule", "self_schema"),
    [
        ({"rule": "self.size > 5"}, schema()),
        ({"rule": "self.size > 3"}, schema(maximum=1)),
        ({"rule": "self.size > 3", "optionalOldSelf": True}, schema()),
        ({"rule": "self.size > 3", "messageExpression": "'a'"}, schema()),
    ],
)
def test_different_rules_are_compiled_separately(rule: Any, self_schema: Any) -> None:
    assert compiled(rule, self_schema) is not compiled({"rule": "self.size > 3"}, schema())


def test_new_and_stored_rules_use_different_environments() -> None:
    rule = {"rule": "semver('1.2.3').major() > self.size"}
    assert "undeclared reference" in compiled(rule, schema(), V1_33, NO_EXISTING_RULES).error
    assert compiled(rule, schema(), V1_33).error == ""


def test_field_paths_are_not_shared() -> None:
    node = Structural(type="object", properties={"size": Structural(type="integer")})
    without_path = compiled({"rule": "self.size > 2"}, schema())
    with_path = compile_rule({"rule": "self.size > 2", "fieldPath": ".size"}, node, types_of(schema()), V1_36)
    assert (without_path.field_path, with_path.field_path) == (ROOT, ROOT / "size")
    assert with_path.program is without_path.program


def test_the_cache_is_bounded_in_bytes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compiler, "_CACHE", LRUCache(100_000))
    short, long = {"rule": "self.size > 1"}, {"rule": f"'{'x' * 1000}' != ''"}
    assert compiled(short, schema()) is compiled(short, schema())
    assert compiled(long, schema()) is not compiled(long, schema())
