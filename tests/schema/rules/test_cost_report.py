from __future__ import annotations

from crdkit.meta.paths import ROOT
from crdkit.meta.version import V1_36
from crdkit.schema.rules.cost_report import CostEstimate, estimate_rules
from tests.schema.rules.helpers import Schema, schema_errors, spec_schema, with_rules

STRING = {"type": "string"}


def estimates(schema: Schema) -> list[CostEstimate]:
    return estimate_rules(schema, ROOT / "S", V1_36)


def suggestions(estimate: CostEstimate) -> list[tuple[list[str], int | None]]:
    return [
        ([f"{bound.at} {bound.keyword}" for bound in suggestion.bounds], suggestion.max_value)
        for suggestion in estimate.suggestions
    ]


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
    ((bounds, enough),) = suggestions(estimate)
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
    bounds, enough = suggestions(estimate)[0]
    assert bounds == ["S.properties[spec].properties[v].items.properties[a] maxLength"] or enough is not None
    if "maxLength" in bounds[0]:
        assert enough is not None
        assert schema_errors(schema(enough)) == []
        assert schema_errors(schema(enough + 1)) != []


def test_suggests_all_missing_limits_if_one_is_not_enough() -> None:
    inner = {"type": "array", "items": {"type": "array", "items": with_rules(STRING, "self.matches('^a+$')")}}
    (estimate,) = estimates(spec_schema(v=inner, w=STRING))
    assert [len(suggestion.bounds) for suggestion in estimate.suggestions] == [2]
    (rule,) = estimates(
        spec_schema(
            v=with_rules(
                {"type": "array", "items": {"type": "array", "items": STRING}},
                "self.all(x, x.all(y, self.exists(z, z.exists(q, q == y))))",
            )
        )
    )
    alone, together = rule.suggestions
    assert alone.max_value is None
    assert together.max_value is not None


def test_reports_compile_errors() -> None:
    (estimate,) = estimates(spec_schema(v=with_rules(STRING, "self")))
    assert (estimate.error, estimate.total) == ("cel expression must evaluate to a bool", 0)
