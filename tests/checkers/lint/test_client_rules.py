"""The lint rule for immutable sections that a typed client cannot write back."""

import json
from contextlib import nullcontext

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.lint.linter import lint
from crdkit.checkers.manifests.parse import documents
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    QUANTITY,
    array,
    boolean,
    manifest,
    mapping,
    string,
    struct,
    version,
)

IMMUTABLE = "self == oldSelf"
OPTIONAL = {"rule": "!oldSelf.hasValue() || self == oldSelf.value()", "optionalOldSelf": True}
SECTION = struct({"a": QUANTITY}, IMMUTABLE)


def findings(definition):
    inputs = documents.parse(json.dumps(manifest(definition)).encode(), "a.json")
    return lint(inputs, DEFAULT, enabled=frozenset(["immutable-quantity"])).findings


@pytest.mark.parametrize(
    ("spec", "example"),
    [
        (SECTION, {"a": 1}),
        (struct({"a": mapping(QUANTITY), "b": QUANTITY}, IMMUTABLE), {"b": 1}),
        (struct({"a": array(mapping(QUANTITY))}, IMMUTABLE), {"a": [{"key": 1}]}),
        (struct({"a": QUANTITY, "b": QUANTITY}, "!has(oldSelf.b) || oldSelf.b == self.b"), {"b": 1}),
        (struct({"a": QUANTITY, "b": boolean(default=True)}, "self.b || self.a == oldSelf.a"), {"a": 1, "b": False}),
        (SECTION | {"x-kubernetes-validations": [OPTIONAL]}, {"a": 1}),
    ],
)
def test_finding_has_a_proof(spec, example):
    (finding,) = findings(version(spec))
    assert finding.details["example"]["spec"] == example
    assert "failed rule" in finding.details["response"]


@pytest.mark.parametrize(
    "definition",
    [
        version(struct({"a": INT_OR_STRING}, IMMUTABLE)),
        version(struct({"a": INT_OR_STRING | {"pattern": "^[0-9]+%?$"}}, IMMUTABLE)),
        version(struct({"a": string(pattern=QUANTITY["pattern"])}, IMMUTABLE)),
        version(struct({"a": QUANTITY, "b": string()}, "self.b == oldSelf.b")),
        version(struct({"a": QUANTITY}, f"{IMMUTABLE} || quantity(string(self.a)) == quantity(string(oldSelf.a))")),
        version(struct({"a": QUANTITY}, IMMUTABLE, "!has(self.a)")),
        version(struct({"a": QUANTITY}, "self != oldSelf")),
        version(struct({"a": array(QUANTITY, minItems=10**9)}, IMMUTABLE)),
        version(root=struct({"status": SECTION})),
        version(SECTION, served=False),
    ],
)
def test_no_finding_without_a_rejected_update(definition):
    assert findings(definition) == []


def test_each_crd_has_its_own_limit():
    limited = []

    def limit(file):
        limited.append(file)
        return nullcontext()

    names = ["widgets", "gadgets"]
    inputs = [item for name in names for item in documents.parse(json.dumps(manifest(plural=name)).encode(), name)]
    lint(inputs, DEFAULT, limit=limit)
    assert limited == names
