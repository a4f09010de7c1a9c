"""The cases on both sides of each condition of the lint rules."""

import json

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.lint.linter import DEFAULT_RULES, lint
from crdkit.checkers.lint.version_rules import Unresolved, schema_at
from crdkit.checkers.manifests.parse import documents
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    array,
    boolean,
    integer,
    manifest,
    mapping,
    number,
    string,
    struct,
    version,
)

EMBEDDED = {"x-kubernetes-embedded-resource": True}
FIXED = "self == oldSelf"
SHORT = string(maxLength=9)
A = {"a": integer()}
BC = {"b": SHORT, "c": SHORT}
FROZEN = {"b": integer(FIXED), "c": integer()}
ON = {"on": boolean(default=True)}
WEBHOOK = {
    "strategy": "Webhook",
    "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://example.com"}},
}


def messages(rule, *crds, kube=DEFAULT):
    scanned = documents.scan_bytes("\n".join(map(json.dumps, crds)).encode(), "a.json")
    report = lint([documents.Input("a.json", it) for it in scanned], kube, enabled=frozenset({rule}))
    assert not report.has_errors, report.findings
    return [finding.message for finding in report.findings if finding.rule]


def rooted(root, **settings):
    return manifest(version(root=root, **settings))


def column(type_, field):
    return manifest(version(field, additionalPrinterColumns=[{"name": "A", "type": type_, "jsonPath": ".spec"}]))


def scaled(fields, **paths):
    scale = {"specReplicasPath": ".spec.a", "statusReplicasPath": ".status.a", **paths}
    return rooted(struct({"spec": struct(fields), "status": PRESERVE}), subresources={"scale": scale})


def with_rule(**details):
    return integer(**{"x-kubernetes-validations": [{"rule": "true", **details}]})


FIELD_CASES = {
    "rule-reads-optional-field": (
        [
            struct(BC, "oldSelf.b == 'x'"),
            struct(BC, "has(self.c) && self.b == 'x'"),
            struct(BC, "has(self.b)", "self.b != 'x'"),
            struct(BC, "self.b != '' || self.c != ''"),
            struct(BC, "!has(self.c) || self.b == ''"),
            struct(BC, "!has(self.c) || size(self.b) >= 0"),
            struct(BC, "size(self.b) > 0 || has(self.c)"),
            struct(BC, "self.b == 'x' || size(self.c) > 0"),
            struct({"x": struct(BC)}, "has(self.x.b)"),
            struct(BC, "['x'].all(x, self.b != x)"),
        ],
        [
            struct(BC, "has(self.b)", "self.b != 'x' || has(self.c)"),
            mapping(SHORT, "self.b != 'x'", maxProperties=2),
            struct(BC, "has(self.b)", "!(self.b == 'x')"),
            struct(BC, "!has(self.c) || size(self.b) != 0 && true"),
            struct(BC, "!has(self.c) || size(self.b) == 2"),
            struct({"x": struct(BC)}, "self.?x.b.orValue('') != 'x'"),
            array(struct(BC), "self.all(x, !has(x.c) || x.b != '')", maxItems=2),
            mapping(struct(BC), "self.all(k, k != 'b')", maxProperties=2),
        ],
    ),
    "immutable-but-optional": (
        [integer("oldSelf == self"), struct(FROZEN, "has(self.c)"), struct({"status": integer(FIXED)})],
        [
            integer("self >= oldSelf"),
            integer(FIXED, default=1),
            struct(FROZEN, required=["b"]),
            struct({"x": struct(FROZEN)}, "has(self.x.b)"),
            struct({"x": struct(FROZEN, FIXED)}, required=["x"]),
            mapping(integer(FIXED), maxProperties=2),
        ],
    ),
    "pattern-alternation": (
        [string(pattern=it) for it in ("^a$|b$", "^a|^b$", r"(?i)^a|b\z", r"^a\$|^b$")],
        [string(pattern=it) for it in ("a|b$", "^a|b", "^a.*|.+b$", r"\Aa\z|(^b$)")],
    ),
    "enum-type": (
        [integer(enum=[1, True]), boolean(enum=["true"]), array(string(), enum=["a"]), struct(A, enum=[[]])],
        [string(enum=["a", None], nullable=True), INT_OR_STRING | {"enum": [1, "a"]}, array(string(), enum=[[]])],
    ),
    "nullable-enum": (
        [string(enum=["a"], nullable=True), string(enum=["a", None], nullable=True), integer(enum=[1], nullable=True)],
        [string(enum=["a"]), string(nullable=True), string(nullable=True, anyOf=[{"enum": ["a"]}])],
    ),
    "ignored-keyword": (
        [
            *(array(string(), **it) for it in ({"pattern": "a"}, {"maxLength": 1}, {"format": "date"})),
            *(string(**it) for it in ({"minimum": 0}, {"maxItems": 1}, {"items": string()}, {"properties": A})),
            integer(minLength=1),
            boolean(multipleOf=2),
            mapping(string(), maxItems=1),
            INT_OR_STRING | {"minProperties": 1},
        ],
        [
            INT_OR_STRING | {"pattern": "a", "minimum": 0},
            PRESERVE | {"required": ["a"], "maxItems": 1, "maxLength": 1},
            number(multipleOf=2, format="double"),
        ],
    ),
    "no-valid-value": (
        [
            integer(minimum=1, maximum=0),
            integer(minimum=0, maximum=0, exclusiveMinimum=True),
            integer(minimum=1, maximum=1, exclusiveMaximum=True),
            string(minLength=2, maxLength=1),
            array(string(), minItems=2, maxItems=1),
            mapping(string(), minProperties=2, maxProperties=1),
            struct(BC, required=["b", "c"], maxProperties=1),
            string(minLength=2**40, maxLength=1),
            string(minLength=65536, maxLength=16384),
            integer(minimum=1, maximum=2, exclusiveMinimum=True, exclusiveMaximum=True),
            integer(minimum=1, maximum=4, multipleOf=5),
            integer(multipleOf=0),
            number(minimum=1.1, maximum=1.2, multipleOf=0.5),
            integer(enum=[1, 2], minimum=3),
            string(enum=["a", "b"], pattern="^c"),
            string(enum=["a"], format="date"),
            INT_OR_STRING | {"minLength": 2, "maxLength": 1, "minimum": 1, "maximum": 0},
        ],
        [
            integer(minimum=1, maximum=5, multipleOf=5),
            integer(format="int32", minimum=-(2**31), maximum=2**31 - 1),
            number(minimum=1.2, maximum=1.1),  # The server truncates both bounds for the value 1.
            number(minimum=0.1, maximum=0.2, exclusiveMinimum=True, exclusiveMaximum=True),
            number(minimum=1e20, maximum=1e19),  # Both overflow to the smallest int64.
            number(enum=[1], minimum=1, exclusiveMinimum=True),
            string(enum=["a", "c"], pattern="^c"),
            string(minLength=16384, maxLength=65536),
            mapping(string(), minProperties=65536, maxProperties=65536),
            string(minLength=2**40, pattern="^b+$", format="byte"),
            struct(BC, required=["b"], minProperties=2, maxProperties=2),
            INT_OR_STRING | {"minimum": 1, "maximum": 0},
            integer(minimum=1),
            integer(maximum=-1),
            string(minimum=1, maximum=0),
            number(minimum=1, maximum=2, exclusiveMinimum=True),
            INT_OR_STRING | {"minLength": 1, "maxLength": 1, "minimum": 0, "exclusiveMinimum": True},
        ],
    ),
    "default-under-optional": (
        [struct(ON | A), struct({"a": string(default="Enabled")}), struct({"a": string(default="on")})],
        [
            struct(ON | BC),
            struct(ON | A, required=["a"]),
            struct({"x": struct(ON)}),
            struct(ON, description="Unset means off."),
            mapping(boolean(default=True)),
        ],
    ),
    "skipped-default": ([struct(ON | {"a": integer(default=1)})], [struct(ON), struct({"a": integer(default=0)})]),
    "unbounded-rule": (
        [mapping(integer("true")), array(integer(), "true")],
        [mapping(integer("true"), maxProperties=1), array(integer()), struct(A, "true"), mapping(True, "true")],
    ),
    "rule-without-message": ([with_rule()], [with_rule(messageExpression="'a'")]),
    "default-under-nullable": (
        [integer(nullable=True, default=0), struct({"a": integer(default=0)}, nullable=True)],
        [struct(A, nullable=True), struct(ON)],
    ),
    "object-without-fields": ([struct({}), mapping(False)], [struct({}, **PRESERVE), mapping(True), string()]),
    "int-or-string-without-pattern": (
        [INT_OR_STRING | {"anyOf": [integer(), string()]}],
        [string(), *(INT_OR_STRING | {it: [{"pattern": "a"}, {"minimum": 1}]} for it in ("allOf", "anyOf", "oneOf"))],
    ),
    "required-but-undefined": (
        [struct(A, required=["kind"]), struct(A, required=["kind", "b"], **EMBEDDED)],
        [struct(A, required=["a"]), struct(A, required=["b"], **PRESERVE), array(struct(A), required=["a"])],
    ),
    "pattern-unanchored": (
        [string(pattern="^a"), string(pattern="a$")],
        [string(), integer(pattern="a"), string(pattern=r"\Aa\z"), string(pattern="(?i)^a$")],
    ),
    "list-without-type": ([struct({"a": array(string()), "b": array(string())})], [string()]),
    "unknown-format": ([struct({"a": string(format="ip"), "b": string(format="ip")})], [integer(format="int32")]),
}
"""For each rule, the schemas of spec.a that it reports once, and those that it accepts."""

CRD_CASES = {
    "rule-reads-optional-field": (
        [rooted(struct(A, "self.a > 0"))],
        [rooted(struct({"kind": SHORT, "metadata": struct({"name": SHORT})}, "self.metadata.name != self.kind"))],
    ),
    "immutable-but-optional": (
        [rooted(struct({"statusCode": integer(FIXED)}))],
        [
            rooted(struct({"status": struct(FROZEN)})),
            rooted(struct({"status": integer(FIXED)})),
            rooted(struct(A, FIXED)),
        ],
    ),
    "object-without-fields": ([manifest()], [rooted(struct({})), rooted(struct({"metadata": struct({})}))]),
    "required-but-undefined": (
        [rooted(struct(A, required=["spec"]))],
        [rooted(struct(A, required=["apiVersion", "kind", "metadata"]))],
    ),
    "status-without-subresource": ([rooted(struct({"status": PRESERVE}))], [manifest()]),
    "column-type": (
        [
            column("integer", number()),
            column("number", string()),
            column("boolean", string()),
            column("date", integer()),
        ],
        [
            column("number", integer()),
            column("string", integer()),
            column("date", string()),
            column("integer", INT_OR_STRING),
        ],
    ),
    "scale-path": (
        [scaled({"a": number()}), scaled(A, labelSelectorPath=".spec.a"), scaled(A, labelSelectorPath=".spec.b")],
        [manifest(), scaled({"a": INT_OR_STRING}), scaled(A | BC, labelSelectorPath=".spec.b")],
    ),
    "deprecated-without-replacement": (
        [manifest(version(deprecated=True), version(name="v2", served=False))],
        [
            manifest(),
            manifest(version(deprecated=True, served=False)),
            manifest(version(deprecated=True), version(name="v2")),
        ],
    ),
    "no-description": (
        [rooted(struct(A, description="a"))],
        [
            rooted(struct({"kind": string(), "a": it(string(), description="a")}, description="a"))
            for it in (array, mapping)
        ],
    ),
    "conversion-loses-fields": (
        [manifest(version(), version(struct(A), "v2"))],
        [
            manifest(version(), version(struct(A), "v2", served=False)),
            manifest(version(), version(struct(A), "v2"), conversion=WEBHOOK),
        ],
    ),
    "short-name-taken": ([manifest(names={"shortNames": ["pods"]})], [manifest(names={"shortNames": ["widget"]})]),
}
"""For each rule, the CRDs that it reports once, and those that it accepts."""


def rows(cases):
    return [
        (rule, case, count)
        for rule, (reported, accepted) in cases.items()
        for count, group in ((1, reported), (0, accepted))
        for case in group
    ]


@pytest.mark.parametrize(("rule", "field", "count"), rows(FIELD_CASES))
def test_field(rule, field, count):
    assert len(messages(rule, manifest(version(struct({"a": field}))))) == count


@pytest.mark.parametrize(("rule", "crd", "count"), rows(CRD_CASES))
def test_crd(rule, crd, count):
    assert len(messages(rule, crd)) == count


@pytest.mark.parametrize(
    ("field", "message"),
    [
        (
            integer(format="int32", minimum=0, maximum=4294967295),
            "no integer because of maximum 4294967295 and format int32; use format int64",
        ),
        (
            number(format="float", maximum=1e39),
            "no number because of maximum 1e+39 and format float; use format double",
        ),
        (integer(format="int32", maximum=1e30), "no integer because of maximum 1e+30"),
        (integer(minimum=0.5), "no integer because of minimum 0.5"),
    ],
)
def test_a_bound_must_fit_the_format_since_1_36(field, message):
    crd = manifest(version(struct({"a": field})))
    assert messages("no-valid-value", crd, kube=KubeVersion.parse("1.36")) == [f".spec.a accepts {message}"]
    assert messages("no-valid-value", crd, kube=KubeVersion.parse("1.35")) == []


def test_unbounded_map_is_called_a_map():
    crd = manifest(version(mapping(integer("true"))))
    assert messages("unbounded-rule", crd) == ["the map .spec has rules but no maxProperties"]


@pytest.mark.parametrize(("name", "count"), [("gadget", 1), ("gadgets", 1), ("other", 0)])
def test_short_name_is_compared_with_all_names_of_other_crds(name, count):
    crds = manifest(plural="gadgets"), manifest(names={"shortNames": [name]})
    assert len(messages("short-name-taken", *crds)) == count


def test_only_likely_bugs_are_reported_by_default():
    assert sorted(DEFAULT_RULES) == [
        *("column-path", "column-type", "conversion-loses-fields", "default-under-optional"),
        *("enum-type", "ignored-keyword", "immutable-but-optional", "immutable-quantity"),
        *("no-valid-value", "nullable-enum", "pattern-alternation", "required-but-undefined"),
        *("rule-reads-optional-field", "scale-path", "set-of-objects", "short-name-taken"),
    ]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        (" $.list[0].a ", integer()),
        (".list[*].b", Unresolved.MISSING),
        (".list.a", Unresolved.MISSING),
        (".map.any", string()),
        (".map[*]", string()),
        (r".dotted\.name", boolean()),
        ('["dotted.name"]', boolean()),
        (".list[0][0]", Unresolved.MISSING),
        (".list[0].metadata", Unresolved.MISSING),
        (".kind", Unresolved.UNCONSTRAINED),
        ("..b", Unresolved.UNCONSTRAINED),
        (".*", Unresolved.UNCONSTRAINED),
        (".empty.a", Unresolved.UNCONSTRAINED),
        (".embedded.kind", Unresolved.UNCONSTRAINED),
        (".open.a", Unresolved.UNCONSTRAINED),
    ],
)
def test_schema_of_a_json_path(path, expected):
    fields = {"list": array(struct(A)), "map": mapping(string()), "dotted.name": boolean(), "empty": {}}
    root = struct(fields | {"embedded": struct(A, **EMBEDDED), "open": mapping(True)})
    assert schema_at(root, path) == expected


def test_first_field_without_a_description_is_named():
    expected = "1 of 2 fields of v1 have no description, including .a"
    assert messages("no-description", rooted(struct(A, description="a"))) == [expected]
