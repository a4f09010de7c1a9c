"""Each lint rule, on a minimal CRD that violates it and on one that does not."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.lint.linter import RULES, lint
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.report.findings import Report
from tests.support.checkers.crontabs import make_crd, schema, version
from tests.support.checkers.widgets import QUANTITY, SET

ROOT = "spec.versions[0].schema.openAPIV3Schema"
SPEC = f"{ROOT}.properties[spec]"


def linted(*crds: dict[str, Any], without: tuple[str, ...] = ()) -> Report:
    text = "\n".join(json.dumps(item) for item in crds)
    inputs = [Input("a.json", document) for document in documents.scan_bytes(text.encode(), "a.json")]
    return lint(inputs, DEFAULT, enabled=frozenset(rule.id for rule in RULES).difference(without))


def violations(rule: str, *crds: dict[str, Any]) -> list[tuple[str, str]]:
    return [(finding.field, finding.message) for finding in linted(*crds).findings if finding.rule == rule]


def field(**node: Any) -> dict[str, Any]:
    """Return a CRD with the single field spec.a."""
    return make_crd(version(openapi=schema({"type": "object", "properties": {"a": node}})))


def version_with(field_name: str, name: str = "v1", *, storage: bool = True) -> dict[str, Any]:
    """Return a version with a single spec field."""
    return version(name, schema({"type": "object", "properties": {field_name: {"type": "string"}}}), storage=storage)


def cel(expression: str) -> dict[str, Any]:
    return {"x-kubernetes-validations": [{"rule": expression}]}


def parent(child: dict[str, Any], **node: Any) -> dict[str, Any]:
    """Return a CRD with the integer field spec.a.b."""
    return field(type="object", properties={"b": {"type": "integer", **child}}, **node)


RULE = {"x-kubernetes-validations": [{"rule": "self != ''", "message": "say something"}]}
STRING = {"type": "string", "maxLength": 9}
CASES: dict[str, tuple[dict[str, Any], list[tuple[str, str]], dict[str, Any]]] = {
    "rule-reads-optional-field": (
        parent({}, **cel("self.b > 0")),
        [(f"{SPEC}.properties[a].x-kubernetes-validations[0]", "the rule reads the optional .spec.a.b without has()")],
        parent({}, **cel("!has(self.b) || self.b > 0")),
    ),
    "immutable-but-optional": (
        field(**STRING, **cel("self == oldSelf")),
        [(f"{SPEC}.properties[a].x-kubernetes-validations", ".spec.a is immutable but can be removed")],
        parent(cel("self == oldSelf"), **cel("has(self.b) == has(oldSelf.b)")),
    ),
    "pattern-alternation": (
        field(type="string", pattern="^on|off$"),
        [(f"{SPEC}.properties[a].pattern", "an alternative in '^on|off$' is not anchored")],
        field(type="string", pattern=r"^(on|off)$|(^[|(]\|$)|^$"),
    ),
    "enum-type": (
        field(type="string", enum=[True, False]),
        [(f"{SPEC}.properties[a].enum", ".spec.a has type string, but its enum has true, false")],
        field(type="number", enum=[1, 1.5]),
    ),
    "nullable-enum": (
        field(type="string", enum=["Red"], nullable=True),
        [(f"{SPEC}.properties[a].nullable", ".spec.a is nullable, but its enum rejects null")],
        field(type="string", enum=["Red"]),
    ),
    "ignored-keyword": (
        field(type="array", items={"type": "object", "properties": {"b": STRING}}, required=["b"]),
        [(f"{SPEC}.properties[a].required", "required is ignored for the type of .spec.a")],
        field(type="array", items={"type": "object", "properties": {"b": STRING}, "required": ["b"]}),
    ),
    "dropped-by-server": (
        field(type="string", nullable=False),
        [(f"{SPEC}.properties[a].nullable", "the API server drops nullable: false")],
        field(type="boolean", nullable=True, default=False),
    ),
    "no-valid-value": (
        field(type="integer", minimum=5, maximum=1),
        [(f"{SPEC}.properties[a].minimum", ".spec.a accepts no integer because of minimum 5 and maximum 1")],
        field(type="integer", minimum=5, maximum=5),
    ),
    "default-under-optional": (
        parent({"type": "boolean", "default": True}),
        [(f"{SPEC}.properties[a]", "omitting .spec.a skips the default of b")],
        parent({"default": 1}),
    ),
    "skipped-default": (
        parent({"default": 1}),
        [(f"{SPEC}.properties[a]", "omitting .spec.a skips the default of b")],
        parent({"default": 1}, default={}),
    ),
    "unbounded-rule": (
        field(type="array", items={**STRING, **RULE}),
        [(f"{SPEC}.properties[a]", "the list .spec.a has rules but no maxItems")],
        field(type="array", items={**STRING, **RULE}, maxItems=3),
    ),
    "rule-without-message": (
        field(**STRING, **{"x-kubernetes-validations": [{"rule": "self != ''"}]}),
        [(f"{SPEC}.properties[a].x-kubernetes-validations[0]", """the rule "self != ''" has no message""")],
        field(**STRING, **RULE),
    ),
    "preserve-unknown-root": (
        make_crd(version(openapi=schema(**{"x-kubernetes-preserve-unknown-fields": True}))),
        [(f"{ROOT}.x-kubernetes-preserve-unknown-fields", "unknown fields are preserved at the root")],
        field(type="object", **{"x-kubernetes-preserve-unknown-fields": True}),
    ),
    "default-under-nullable": (
        field(type="string", nullable=True, default="x"),
        [(f"{SPEC}.properties[a].default", "null is allowed at .spec.a and is not replaced by the default")],
        field(type="string", default="x"),
    ),
    "object-without-fields": (
        field(type="object"),
        [(f"{SPEC}.properties[a]", "all fields of .spec.a are pruned")],
        field(type="object", additionalProperties={"type": "string"}),
    ),
    "list-without-type": (
        field(type="array", items={"type": "string"}),
        [(f"{SPEC}.properties[a]", "no x-kubernetes-list-type on .spec.a")],
        field(type="array", items={"type": "string"}, **{"x-kubernetes-list-type": "atomic"}),
    ),
    "int-or-string-without-pattern": (
        field(**{"x-kubernetes-int-or-string": True}),
        [(f"{SPEC}.properties[a]", ".spec.a accepts any string")],
        field(**{"x-kubernetes-int-or-string": True}, pattern="^[0-9]+%$"),
    ),
    "enum-with-empty-string": (
        field(type="string", enum=["", "a"]),
        [(f"{SPEC}.properties[a].enum", '.spec.a may be ""')],
        field(type="string", enum=["a"]),
    ),
    "required-but-undefined": (
        field(type="object", required=["b"], properties={"c": {"type": "string"}}),
        [(f"{SPEC}.properties[a].required", ".spec.a.b is required but missing from properties")],
        field(type="object", required=["b"], additionalProperties={"type": "string"}),
    ),
    "pattern-unanchored": (
        field(type="string", pattern="[a-z]+"),
        [(f"{SPEC}.properties[a].pattern", "the pattern '[a-z]+' of .spec.a is not anchored")],
        field(type="string", pattern="^[a-z]+$"),
    ),
    "status-without-subresource": (
        make_crd(version(subresources={})),
        [(f"{ROOT}.properties[status]", "status is declared without the status subresource")],
        make_crd(),
    ),
    "column-path": (
        make_crd(version(additionalPrinterColumns=[{"name": "A", "type": "string", "jsonPath": ".spec.gone"}])),
        [("spec.versions[0].additionalPrinterColumns[0].jsonPath", "column A: .spec.gone is not in the schema")],
        make_crd(
            version(additionalPrinterColumns=[{"name": "A", "type": "date", "jsonPath": ".metadata.creationTimestamp"}])
        ),
    ),
    "column-type": (
        make_crd(version(additionalPrinterColumns=[{"name": "A", "type": "integer", "jsonPath": ".spec.schedule"}])),
        [
            (
                "spec.versions[0].additionalPrinterColumns[0].type",
                "column A is of type integer, but its field is of type string",
            )
        ],
        make_crd(version(additionalPrinterColumns=[{"name": "A", "type": "integer", "jsonPath": ".spec.replicas"}])),
    ),
    "scale-path": (
        make_crd(
            version(
                subresources={"scale": {"specReplicasPath": ".spec.schedule", "statusReplicasPath": ".status.gone"}}
            )
        ),
        [
            ("spec.versions[0].subresources.scale.specReplicasPath", ".spec.schedule has type string, not integer"),
            ("spec.versions[0].subresources.scale.statusReplicasPath", ".status.gone is not in the schema"),
        ],
        make_crd(
            version(
                subresources={"scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.ready"}}
            )
        ),
    ),
    "deprecated-without-replacement": (
        make_crd(version(deprecated=True)),
        [("spec.versions[0].deprecated", "v1 is deprecated and no newer version is served")],
        make_crd(version(deprecated=True, deprecationWarning="go elsewhere")),
    ),
    "no-description": (
        field(type="string", description="What it is."),
        [(ROOT, "4 of 5 fields of v1 have no description, including the root")],
        make_crd(version(openapi={"type": "object", "description": "All of it."})),
    ),
    "unknown-format": (
        field(type="string", format="ip"),
        [(f"{SPEC}.properties[a].format", "the format 'ip' of .spec.a is not checked")],
        field(type="string", format="ipv4"),
    ),
    "conversion-loses-fields": (
        make_crd(version_with("a"), version_with("b", "v2", storage=False)),
        [("spec.versions[1].schema", "storing as v1 drops these v2 fields: .spec.b")],
        make_crd(version_with("a"), version("v2", schema({"type": "object"}), storage=False)),
    ),
    "version-lacks-fields": (
        make_crd(version_with("a"), version_with("b", "v2", storage=False)),
        [("spec.versions[1].schema", "writing through v2 drops these v1 fields: .spec.a")],
        make_crd(version_with("a"), version_with("a", "v2", storage=False)),
    ),
    "immutable-quantity": (
        field(**QUANTITY, **cel("self == oldSelf")),
        [
            (
                f"{SPEC}.properties[a].x-kubernetes-validations",
                'an update is rejected if it only writes .spec.a back as "1" instead of 1',
            )
        ],
        field(**QUANTITY),
    ),
    "set-of-objects": (
        field(type="array", items={"type": "object", "x-kubernetes-map-type": "atomic"}, **SET),
        [(f"{SPEC}.properties[a].x-kubernetes-list-type", ".spec.a is a set of objects")],
        field(type="array", items=STRING, **SET),
    ),
    "short-name-taken": (
        make_crd(names={"shortNames": ["po", "ct"]}),
        [("spec.names.shortNames[0]", 'short name "po" is also used by a built-in resource')],
        make_crd(names={"shortNames": ["ct"]}),
    ),
}


def test_every_rule_has_a_case_a_rationale_and_a_fix() -> None:
    assert sorted(rule.id for rule in RULES) == sorted(CASES)
    assert all(rule.why.endswith(".") and rule.fix.endswith(".") for rule in RULES)


@pytest.mark.parametrize("rule", CASES)
def test_reports_a_violation_with_its_path(rule: str) -> None:
    broken, expected, _ = CASES[rule]
    assert violations(rule, broken) == expected


@pytest.mark.parametrize("rule", CASES)
def test_accepts_a_conforming_crd(rule: str) -> None:
    assert violations(rule, CASES[rule][2]) == []


@pytest.mark.parametrize(
    "crd",
    [
        parent({}, **cel("!self.?b.hasValue() || self.b > 0")),
        parent({}, required=["b"], **cel("self.b > 0")),
        parent({"default": 1}, **cel("self.b > 0")),
    ],
)
def test_accepts_safe_field_access(crd: dict[str, Any]) -> None:
    assert not linted(crd).has_errors
    assert violations("rule-reads-optional-field", crd) == []


@pytest.mark.parametrize(
    ("expression", "count"),
    [
        ("!has(self.c) || self.b == 'x'", 0),
        ("!has(self.c) || self.b != ''", 0),
        ("!has(self.c) || self.b.size() >= 1", 0),
        ("has(self.c) ? size(self.b) > 0 : true", 0),
        ("size(self.b) > 0 || size(self.c) > 0", 0),
        ("!has(self.c) || size(self.b) == 0", 1),
        ("self.b == 'x' ? has(self.c) : true", 1),
        ("self.b != 'x' || has(self.c)", 1),
    ],
)
def test_conditionally_required_fields_need_no_guard(expression: str, count: int) -> None:
    crd = field(type="object", properties={"b": STRING, "c": STRING}, **cel(expression))
    assert not linted(crd).has_errors
    assert len(violations("rule-reads-optional-field", crd)) == count


def test_accepts_an_optional_object_whose_absence_is_documented() -> None:
    assert violations("skipped-default", parent({"default": 1}, description="Off if omitted.")) == []


def test_names_whatever_the_server_drops() -> None:
    text = {"type": "string", "description": "", "maxLength": 0}
    crd = field(type="object", required=[], properties={"properties": text, "b": text})
    crd["spec"]["preserveUnknownFields"] = False
    crd["metadata"] |= {"labels": {}, "creationTimestamp": None}
    assert sorted(violations("dropped-by-server", crd)) == [
        ("metadata.labels", "the API server drops labels: {}"),
        ("spec.preserveUnknownFields", "the API server drops preserveUnknownFields: false"),
        (
            f"{SPEC}.properties[a].properties[properties].description",
            'the API server drops description: "" in 2 places',
        ),
        (f"{SPEC}.properties[a].required", "the API server drops required: []"),
    ]


def test_reports_a_repeated_mistake_once() -> None:
    switch = {"type": "string", "pattern": "^on|off$"}
    openapi = schema({"type": "object", "properties": {"a": switch, "b": switch}})
    crd = make_crd(version("v1", openapi), version("v2", openapi, storage=False))
    assert [path for path, _ in violations("pattern-alternation", crd)] == [f"{SPEC}.properties[a].pattern"]


def test_reports_a_short_name_used_by_another_crd() -> None:
    other = make_crd(names={"plural": "cutters", "kind": "Cutter", "shortNames": ["ct"]})
    other["metadata"]["name"] = "cutters.example.com"
    first = make_crd(names={"shortNames": ["ct"]})
    expected = [("spec.names.shortNames[0]", 'short name "ct" is also used by crontabs.example.com')]
    assert violations("short-name-taken", first, other) == expected
    assert violations("short-name-taken", first, first) == []


@pytest.mark.parametrize(
    "path",
    [
        ".status.conditions[?(@.type=='Ready')].status",
        ".spec['schedule']",
        "$.spec.schedule",
        ".metadata.labels.a",
        ".spec.any.thing",
    ],
)
def test_accepts_valid_column_paths(path: str) -> None:
    preserved = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    conditions = {
        "type": "array",
        "items": {"type": "object", "properties": {"type": {"type": "string"}, "status": {"type": "string"}}},
    }
    root = {
        "type": "object",
        "properties": {
            "spec": {"type": "object", "properties": {"schedule": {"type": "string"}, "any": preserved}},
            "status": {"type": "object", "properties": {"conditions": conditions}},
        },
    }
    assert (
        violations(
            "column-path",
            make_crd(
                version(openapi=root, additionalPrinterColumns=[{"name": "A", "type": "string", "jsonPath": path}])
            ),
        )
        == []
    )


def test_reports_a_default_under_a_nullable_parent() -> None:
    inner = {"type": "object", "nullable": True, "properties": {"b": {"type": "string", "default": "x"}}}
    message = ".spec.a may be null, and then .spec.a.b does not get its default"
    assert violations("default-under-nullable", field(**inner)) == [
        (f"{SPEC}.properties[a].properties[b].default", message)
    ]


def test_invalid_crd_gets_only_server_errors() -> None:
    report = linted(make_crd(version(openapi={"type": "string"})))
    assert {finding.rule for finding in report.findings} == {""}
    assert report.has_errors


def test_rules_can_be_disabled() -> None:
    broken = field(type="array", items={"type": "string"})
    rules = {finding.rule for finding in linted(broken).findings}
    assert rules == {"list-without-type", "no-description"}
    assert {finding.rule for finding in linted(broken, without=("no-description",)).findings} == {"list-without-type"}


def test_unknown_format_is_reported_once() -> None:
    messages = [
        item.message for item in linted(field(type="string", format="ip"), without=("no-description",)).findings
    ]
    assert messages == ["the format 'ip' of .spec.a is not checked"]


def test_objects_are_skipped() -> None:
    assert linted({"kind": "Pod", "apiVersion": "v1"}).skipped == {"not a CRD": 1}


@pytest.mark.parametrize(
    ("expression", "is_reported"),
    [
        ("self.all(x, self.exists_one(y, x.name == y.name))", True),
        ("self.filter(x, true).exists(y, y.name == 'a')", True),
        ("self.map(x, x.name).size() > 0", True),
        ("self.all(x, !has(x.name) || x.name != 'a')", False),
        ("self.filter(x, has(x.name)).all(y, y.name != 'a')", False),
        ("self.all(x, x.?name.orValue('') != 'a')", False),
    ],
)
def test_optional_fields_of_loop_variables(expression: str, *, is_reported: bool) -> None:
    items = {"type": "object", "properties": {"name": {"type": "string", "maxLength": 9}}}
    crd = field(type="array", maxItems=9, items=items, **{"x-kubernetes-validations": [{"rule": expression}]})
    expected = ["the rule reads the optional .spec.a[*].name without has()"] if is_reported else []
    assert [message for _, message in violations("rule-reads-optional-field", crd)] == expected


@pytest.mark.parametrize(
    ("pattern", "is_reported"),
    [(r"(^\*$)|(^(http(s)?):\/\/[a-z\-]+$)", False), ("(?:^a$|^b$)", False), (r"(^a|\.b$)", True), (r"\d+", True)],
)
def test_anchors_may_be_inside_groups(pattern: str, is_reported: bool) -> None:
    crd = make_crd(
        version("v1", schema({"type": "object", "properties": {"a": {"type": "string", "pattern": pattern}}}))
    )
    found = [message for _, message in violations("pattern-unanchored", crd)]
    assert [f"'{pattern}'" in message for message in found] == [True] * is_reported
