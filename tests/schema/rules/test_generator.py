"""Generated rule code agrees with the interpreter on results and costs."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from crdkit.meta.version import V1_33, V1_36, KubeVersion
from crdkit.schema.rules.rule_set import SchemaRules
from crdkit.schema.rules.tree import RuleNode
from crdkit.schema.structural import Structural, build
from tests.schema.rules.helpers import failures, spec_schema, with_rules
from tests.schema.rules.strategies import OBJECTS, schemas
from tests.vectors.expressions import load

VECTORS = sorted((Path(__file__).parents[2] / "vectors" / "data").glob("*.jsonl"))
STRING = {"type": "string"}


def rule_vectors(path: Path) -> Iterator[tuple[str, Structural, Any, Any, bool]]:
    """Yield the ID, schema, value, old value and root flag of each vector that can run as a rule."""
    for vector in load(path):
        schema, is_tree = vector.get("schema"), vector["mode"] == "tree"
        if schema is None or vector.get("self") is None or vector.get("vars") or vector.get("isRoot"):
            continue
        if vector["mode"] == "rule":
            rule = {name: vector[name] for name in ("rule", "optionalOldSelf") if name in vector}
            schema = {**schema, "x-kubernetes-validations": [rule]}
        elif not is_tree:
            if vector["want"].get("type") != "bool":
                continue
            schema = {**schema, "x-kubernetes-validations": [{"rule": vector["expr"]}]}
        old = vector.get("oldSelf") if vector.get("hasOldSelf", "oldSelf" in vector) else None
        yield vector["id"], build(schema), vector["self"], old, is_tree


def run(mode: str, schema: Structural, new: Any, old: Any, kube: KubeVersion, *, is_root: bool = True):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CRDKIT_CODEGEN", mode)
        rules = SchemaRules.of(schema, kube, is_root=is_root)
        return rules and rules.validate(new, old)


@pytest.mark.parametrize("kube", [V1_33, V1_36], ids=str)
@pytest.mark.parametrize("path", VECTORS, ids=lambda path: path.stem)
def test_results_and_costs_agree_on_the_vectors(path: Path, kube: KubeVersion) -> None:
    for name, node, value, old, is_root in rule_vectors(path):
        interpreted = run("never", node, value, old, kube, is_root=is_root)
        assert run("always", node, value, old, kube, is_root=is_root) == interpreted, name


@settings(max_examples=30, deadline=None)
@given(schemas(), OBJECTS, st.none() | OBJECTS, st.sampled_from([V1_33, V1_36]))
def test_results_and_costs_agree_on_random_objects(schema: Any, new: Any, old: Any, kube: KubeVersion) -> None:
    assert run("never", build(schema), new, old, kube) == run("always", build(schema), new, old, kube)


@pytest.mark.parametrize(("mode", "outcome"), [("always", (2, [])), ("auto", None), ("never", None)])
def test_the_setting_decides_whether_generated_code_runs(mode, outcome, monkeypatch) -> None:
    monkeypatch.setenv("CRDKIT_CODEGEN", mode)
    schema = build(with_rules(STRING, "self == 'y'"))
    assert RuleNode(schema, schema, V1_36).run_generated("y", None) == outcome


@pytest.mark.usefixtures("codegen_mode")
def test_deeply_nested_conditions() -> None:
    rule = "self == ''" + "".join(f" || (self == '{number}'" for number in range(120)) + ")" * 120
    assert failures(spec_schema(v=with_rules(STRING, rule)), {"v": "119"}) == []
    assert len(failures(spec_schema(v=with_rules(STRING, rule)), {"v": "no"})) == 1


def test_code_is_generated_once_interpreting_has_been_expensive(monkeypatch) -> None:
    monkeypatch.setenv("CRDKIT_CODEGEN", "auto")
    schema = build(with_rules({"type": "array", "items": STRING}, "self.all(item, item != '')"))
    node = RuleNode(schema, schema, V1_36)
    SchemaRules(node, V1_36).validate(["a"])
    assert node.run_generated([], None) is None
    SchemaRules(node, V1_36).validate(["a"] * 500)
    assert node.run_generated([], None) is not None
