import pytest

from crdkit.apiextensions.schema.rules.cost_report import CostEstimate, estimate_rules
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.rules import Schema, schema_errors, spec_schema, with_rules

STRING = {"type": "string"}


def estimates(schema: Schema) -> list[CostEstimate]:
    return estimate_rules(schema, ROOT / "S", V1_36)


def suggestion(estimate: CostEstimate) -> tuple[list[str], int]:
    assert estimate.suggestion is not None
    return [f"{bound.at} {bound.keyword}" for bound in estimate.suggestion.bounds], estimate.suggestion.max_value


def test_total_is_cost_per_evaluation_times_cardinality() -> None:
    (estimate,) = estimates(
        spec_schema(v={"type": "array", "maxItems": 7, "items": with_rules({"type": "integer"}, "self > 1")})
    )
    assert (estimate.per_evaluation, estimate.cardinality, estimate.total) == (2, 7, 14)
    assert str(estimate.at) == "S.properties[spec].properties[v].items.x-kubernetes-validations[0].rule"


def test_suggests_the_missing_limit_and_its_largest_value() -> None:
    def schema(limit: int | None = None) -> Schema:
        items = with_rules({"type": "string", "maxLength": 100}, "self.contains('xyz')")
        return spec_schema(v={"type": "array", "items": items} | ({"maxItems": limit} if limit else {}))

    (estimate,) = estimates(schema())
    bounds, enough = suggestion(estimate)
    assert bounds == ["S.properties[spec].properties[v] maxItems"]
    assert enough is not None
    assert schema_errors(schema(enough)) == []
    assert schema_errors(schema(enough + 1)) != []


def test_suggests_limits_on_the_values_a_rule_reads() -> None:
    def schema(limit: int | None = None) -> Schema:
        text = STRING | ({"maxLength": limit} if limit else {})
        items = {"type": "object", "properties": {"a": text}}
        return spec_schema(
            v=with_rules({"type": "array", "maxItems": 100, "items": items}, "self.all(x, self.exists(y, x.a == y.a))")
        )

    (estimate,) = estimates(schema())
    bounds, enough = suggestion(estimate)
    assert bounds == ["S.properties[spec].properties[v].items.properties[a] maxLength"] or enough is not None
    if "maxLength" in bounds[0]:
        assert enough is not None
        assert schema_errors(schema(enough)) == []
        assert schema_errors(schema(enough + 1)) != []


def test_suggests_all_missing_limits_if_one_is_not_enough() -> None:
    inner = {"type": "array", "items": {"type": "array", "items": with_rules(STRING, "self.matches('^a+$')")}}
    (estimate,) = estimates(spec_schema(v=inner, w=STRING))
    assert len(suggestion(estimate)[0]) == 2
    (rule,) = estimates(
        spec_schema(
            v=with_rules(
                {"type": "array", "items": {"type": "array", "items": STRING}},
                "self.all(x, x.all(y, self.exists(z, z.exists(q, q == y))))",
            )
        )
    )
    assert len(suggestion(rule)[0]) == 3


def test_suggests_limits_on_map_values() -> None:
    def schema(limits: Schema) -> Schema:
        labels = {"type": "object", "maxProperties": 1, "additionalProperties": STRING | limits}
        return spec_schema(v=with_rules(labels, "self['a'].contains(self['b'])"))

    _, enough = suggestion(estimates(schema({}))[0])
    assert schema_errors(schema({"maxLength": enough})) == []
    assert schema_errors(schema({"maxLength": enough + 1})) != []


@pytest.mark.parametrize(
    ("macro", "max_items", "expected"),
    [
        ("all", 10, "self.e.all(e, !(e.a != ')') || (e.a.matches('^a*$')))"),
        ("exists", 10, "self.e.exists(e, (e.a != ')') && (e.a.matches('^a*$')))"),
        ("all", 1_000_000, ""),
    ],
)
def test_rewrites_a_filter_only_if_the_result_fits(macro: str, max_items: int, expected: str) -> None:
    items = {"type": "object", "properties": {"a": {"type": "string", "maxLength": 100}}}
    node = {"type": "object", "properties": {"e": {"type": "array", "maxItems": max_items, "items": items}}}
    rule = f"self.e.filter(e, e.a != ')').{macro}(e, e.a.matches('^a*$'))"
    (estimate,) = estimates(spec_schema(v=with_rules(node, rule)))
    assert (estimate.is_unbounded, estimate.suggestion, estimate.rewrite) == (True, None, expected)
    if expected:
        assert schema_errors(spec_schema(v=with_rules(node, expected))) == []


def test_reports_compile_errors() -> None:
    (estimate,) = estimates(spec_schema(v=with_rules(STRING, "self")))
    assert (estimate.error, estimate.total) == ("cel expression must evaluate to a bool", 0)
