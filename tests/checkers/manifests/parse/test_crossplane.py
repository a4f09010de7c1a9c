"""The CRDs that Crossplane derives from a CompositeResourceDefinition."""

from typing import Any

import pytest

import crdkit
from tests.support.checkers.repository import obj, objects, write

RULE = {"x-kubernetes-validations": [{"rule": "has(self.spec.size)"}]}
SCHEMA = {"properties": {"spec": {"properties": {"size": {"type": "integer"}}, "required": ["size"]}}} | RULE
SPEC = {
    "group": "example.com",
    "names": {"kind": "XWidget", "plural": "xwidgets"},
    "claimNames": {"kind": "Widget", "plural": "widgets"},
    "conversion": {"strategy": "None"},
    "versions": [
        {"name": "v1", "served": False},
        {"name": "v2", "served": True, "referenceable": True, "schema": {"openAPIV3Schema": SCHEMA}},
    ],
}


def derived(version: str, spec: object) -> list[dict[str, Any]]:
    kind, api_version = "CompositeResourceDefinition", f"apiextensions.crossplane.io/{version}"
    write({"a.yaml": obj(kind, "xwidgets.example.com", api_version, spec=spec)})
    xrd, *crds = (document.value for document in objects())
    assert xrd["kind"] == kind
    return crds


@pytest.mark.parametrize(
    ("version", "scope", "expected"),
    [
        ("v1", "", [("XWidget", "Cluster", "claimRef"), ("Widget", "Namespaced", "resourceRef")]),
        ("v2", "LegacyCluster", [("XWidget", "Cluster", "claimRef"), ("Widget", "Namespaced", "resourceRef")]),
        ("v2", "", [("XWidget", "Namespaced", "crossplane")]),
        ("v2", "Cluster", [("XWidget", "Cluster", "crossplane")]),
    ],
)
def test_kinds_scopes_and_added_fields(version: str, scope: str, expected: list[tuple[str, str, str]]) -> None:
    for crd, (kind, own_scope, field) in zip(derived(version, SPEC | {"scope": scope}), expected, strict=True):
        spec, loaded = crd["spec"], crdkit.load(crd)
        root = spec["versions"][1]["schema"]["openAPIV3Schema"]
        assert (loaded.kind, loaded.versions, spec["scope"], spec["conversion"]) == (
            kind,
            ["v2"],
            own_scope,
            SPEC["conversion"],
        )
        assert root["properties"]["spec"]["properties"].keys() & {"claimRef", "resourceRef", "crossplane", "size"} == {
            field,
            "size",
        }
        assert (root.items() >= RULE.items(), spec["versions"][1]["subresources"]) == (True, {"status": {}})
        value = obj(kind, "a", "example.com/v2", status={"conditions": [{"type": "Ready"}]})
        assert [loaded.validate(value | it)[0].field for it in ({}, {"spec": {}})] == ["spec", "spec.size"]
        assert loaded.validate(value | {"spec": {"size": 1}}) == []


@pytest.mark.parametrize("spec", [{name: SPEC[name] for name in ("group", "names")}, {"versions": [1]}, []])
def test_xrd_without_a_claim_has_one_crd_however_malformed(spec: object) -> None:
    assert [crd["spec"]["versions"] for crd in derived("v1", spec)] == [[]]
