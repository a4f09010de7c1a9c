"""The verdict, advice and layout of cost reports, for given estimates."""

import json
from dataclasses import replace

import pytest

from crdkit.apiextensions.schema.rules.cost_report import CostEstimate, Suggestion
from crdkit.apiextensions.schema.rules.costs import EXPRESSION_LIMIT, Bound
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.cel.limits import PER_CALL_LIMIT
from crdkit.checkers.rules.costs import Costs, VersionCosts, advice, as_json, as_text, field_name

SCHEMA = ROOT / "schema" / "openAPIV3Schema"
LIST = (SCHEMA / "properties").key("a")
RULE = (LIST / "x-kubernetes-validations").index(0) / "rule"
LIMITS = Suggestion((Bound(at=LIST, keyword="maxItems", current=None),), 1000)
STRINGS = replace(LIMITS, strings=(Bound(at=LIST / "items", keyword="maxLength", current=None),))
TO_FIT = "set maxItems of a (unset) to at most 1,000"
RUNTIME = "warning: large objects may be rejected by the runtime limit of 1,000,000 per evaluation"


def estimate(cost=0, expression="true", **details):
    return CostEstimate(RULE, expression, cost, **details)


def version(*estimates, error=""):
    return VersionCosts("a.yaml", "widgets", "v1", estimates, tuple(range(1, len(estimates) + 1)), error)


@pytest.mark.parametrize(
    ("costs", "is_rejected"),
    [
        (version(), False),
        (version(error="malformed"), True),
        (version(estimate(), estimate(error="undefined field")), True),
        (version(estimate(), estimate(EXPRESSION_LIMIT + 1)), True),
        (version(*[estimate(EXPRESSION_LIMIT)] * 10), False),
        (version(*[estimate(EXPRESSION_LIMIT)] * 10, estimate(1)), True),
    ],
)
def test_verdict(costs, is_rejected):
    assert Costs([version(), costs]).is_rejected is is_rejected


@pytest.mark.parametrize(
    ("cost", "expected"),
    [
        (estimate(PER_CALL_LIMIT), []),
        (estimate(PER_CALL_LIMIT + 1), [RUNTIME]),
        (estimate(1, cardinality=EXPRESSION_LIMIT), []),
        (estimate(1, cardinality=EXPRESSION_LIMIT + 1), ["found no size limits that make it fit"]),
        (estimate(suggestion=LIMITS), [f"to fit, {TO_FIT}"]),
        (estimate(runtime_suggestion=LIMITS), [f"to stay within it, {TO_FIT}"]),
        (
            estimate(suggestion=STRINGS),
            ["to fit, set maxLength of a[*] (unset) to 63, for example, and maxItems of a (unset) to at most 1,000"],
        ),
        (estimate(expression="self.all(x, self.exists_one(y, x == y))"), []),
    ],
)
def test_advice(cost, expected):
    assert list(advice(cost)) == expected


@pytest.mark.parametrize("suggestion", ["suggestion", "runtime_suggestion"])
@pytest.mark.parametrize(
    ("condition", "list_type"),
    [
        ("self.exists_one(y, x == y)", "set"),
        ("self.filter(y, y.k == x.k).size() == 1", "map and x-kubernetes-list-map-keys: [k]"),
        ("self.filter(y, x == y).size() == 2", None),
        ("self.exists_one(y, x.k == y.other)", None),
        ("self.exists_one(y, y == y)", None),
        ("oldSelf.exists_one(y, x == y)", None),
    ],
)
def test_list_type_is_suggested_only_for_a_uniqueness_rule(suggestion, condition, list_type):
    _, *rest = advice(estimate(expression=f"self.all(x, {condition})", **{suggestion: LIMITS}))
    expected = f"or replace the rule with x-kubernetes-list-type: {list_type}, which has no cost"
    assert rest == ([expected] if list_type else [])


@pytest.mark.parametrize(
    ("path", "name"),
    [
        (SCHEMA, "<root>"),
        ((SCHEMA / "x-kubernetes-validations").index(1) / "messageExpression", "<root> message 2"),
        ((LIST / "additionalProperties" / "properties").key("items"), "a.*.items"),
    ],
)
def test_field_name(path, name):
    assert field_name(path) == name


def test_text_has_errors_first_and_then_the_most_expensive_rules():
    rules = version(estimate(99_999), estimate(100_000), estimate(1000, cardinality=10**6), estimate(error="undefined"))
    assert as_text(Costs([version(), version(error="malformed"), rules])).splitlines() == [
        "a.yaml: widgets v1: no rules",
        "a.yaml: widgets v1: malformed",
        "a.yaml: widgets v1: 4 expressions, 1000.2% of the schema budget (rejected)",
        "  line 4: a rule 1: true",
        "    undefined",
        "  line 3: a rule 1: true",
        "    1,000 x 1,000,000 evaluations = 1,000,000,000: 100 times the per-rule budget, 1000.0% of the schema budget",
        "    found no size limits that make it fit",
        "  line 2: a rule 1: true",
        "    100,000: 1.0% of the per-rule budget, 0.1% of the schema budget",
        "  1 cheap expression not shown (-o json lists all)",
    ]


def test_one_unbounded_rule_makes_the_total_unbounded():
    text = as_text(Costs([version(estimate(), estimate(10**18, is_unbounded=True))]))
    assert text.startswith(
        "a.yaml: widgets v1: 2 expressions, unbounded cost (rejected)\n  line 2: a rule 1: true\n    unbounded"
    )


def test_json():
    rules = version(estimate(error="undefined"), estimate(10, cardinality=100, suggestion=STRINGS))
    malformed, costs = json.loads(as_json(Costs([version(error="malformed"), rules])))
    assert malformed == {"file": "a.yaml", "crd": "widgets", "version": "v1", "error": "malformed"}
    assert (costs["cost"], costs["limit"], costs["rejected"]) == (1000, 100_000_000, True)
    common = {"path": str(RULE), "expression": "true"}
    assert costs["expressions"] == [
        common | {"line": 1, "error": "undefined"},
        common
        | {
            "line": 2,
            "costPerEvaluation": 10,
            "cardinality": 100,
            "cost": 1000,
            "limit": 10_000_000,
            "shareOfRule": 0.0001,
            "shareOfSchema": 0.00001,
            "suggestion": {
                "bounds": [{"path": str(LIST), "keyword": "maxItems", "current": None}],
                "maxValue": 1000,
                "strings": [{"path": str(LIST / "items"), "maxLength": 63}],
            },
            "mayExceedRuntimeLimit": False,
            "runtimeSuggestion": None,
            "unbounded": False,
            "rewrite": None,
        },
    ]
