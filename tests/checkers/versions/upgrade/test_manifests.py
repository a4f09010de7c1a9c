"""Upgrading v1beta1 manifests."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.checkers.versions.upgrade import manifests
from crdkit.checkers.versions.upgrade.manifests import NotUpgradable, Upgraded
from tests.support.checkers.v1beta1 import NEW, OLD


def upgraded(**spec: Any) -> tuple[dict[str, Any], list[str], list[str]]:
    """Upgrade a v1beta1 spec and return the new spec, the informational notes and the required actions."""
    base = {"group": "example.com", "scope": "Namespaced", "names": {"plural": "crontabs", "kind": "CronTab"}}
    old = {
        "apiVersion": "apiextensions.k8s.io/v1beta1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "crontabs.example.com"},
        "spec": {**base, "preserveUnknownFields": False, **spec},
    }
    result = manifests.upgrade(json.dumps(old).encode())
    notes = result.rewritten[0].notes
    return (
        json.loads(result.data)["spec"],
        [note.message for note in notes if not note.needs_action],
        [note.message for note in notes if note.needs_action],
    )


def schema(root: dict[str, Any]) -> dict[str, Any]:
    return {"version": "v1", "validation": {"openAPIV3Schema": root}}


def schema_of(spec: dict[str, Any]) -> Any:
    return spec["versions"][0]["schema"]["openAPIV3Schema"]


def test_preserves_comments_order_style_and_other_documents() -> None:
    result = manifests.upgrade(OLD.encode())
    assert result.data.decode() == NEW
    assert [(item.name, item.line, item.notes) for item in result.rewritten] == [("crontabs.example.com", 7, [])]


def test_v1_manifests_are_unchanged() -> None:
    assert manifests.upgrade(NEW.encode()) == Upgraded(NEW.encode(), [], [])
    mentioned = b"# once apiextensions.k8s.io/v1beta1\nkind:   A\n"
    assert manifests.upgrade(mentioned) == Upgraded(mentioned, [], [])


def test_upgrades_crds_in_a_list() -> None:
    (old,) = [part for part in OLD.split("---\n") if "v1beta1" in part]
    item = "- " + old.partition("\n")[2].replace("\n", "\n  ").rstrip() + "\n"
    result = manifests.upgrade(f"apiVersion: v1\nkind: List\nitems:\n{item}".encode())
    assert [crd.name for crd in result.rewritten] == ["crontabs.example.com"]
    assert yaml.decode(result.data)[0]["items"][0] == yaml.decode(NEW.split("---\n")[1].encode())[0]


def test_copies_shared_fields_to_each_version() -> None:
    versions = [{"name": "v1", "served": True, "storage": True}, {"name": "v2", "served": True, "storage": False}]
    spec, notes, actions = upgraded(
        **{**schema({"type": "object"}), "version": "v1"}, versions=versions, subresources={"status": {}}
    )
    assert "version" not in spec
    assert "subresources" not in spec
    shared = {"schema": {"openAPIV3Schema": {"type": "object"}}, "subresources": {"status": {}}}
    assert spec["versions"] == [{**version, **shared} for version in versions]
    assert (notes, actions) == ([], [])


def test_renames_jsonpath_in_columns() -> None:
    column = {"name": "A", "type": "string", "JSONPath": ".spec.a"}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec, _, _ = upgraded(versions=[{**version, "additionalPrinterColumns": [column]}])
    assert spec["versions"][0]["additionalPrinterColumns"] == [{"name": "A", "type": "string", "jsonPath": ".spec.a"}]


def test_moves_the_webhook_and_sets_review_versions() -> None:
    client = {"service": {"name": "hook", "namespace": "default"}}
    spec, notes, actions = upgraded(
        **schema({"type": "object"}), conversion={"strategy": "Webhook", "webhookClientConfig": client}
    )
    assert spec["conversion"] == {
        "strategy": "Webhook",
        "webhook": {"clientConfig": client, "conversionReviewVersions": ["v1beta1"]},
    }
    assert notes == ["set conversionReviewVersions to the old default [v1beta1]; add v1 if the webhook supports it"]
    assert actions == []
    given = {"strategy": "Webhook", "webhookClientConfig": client, "conversionReviewVersions": ["v1"]}
    spec, notes, _ = upgraded(**schema({"type": "object"}), conversion=given)
    assert spec["conversion"]["webhook"]["conversionReviewVersions"] == ["v1"]
    assert notes == []


def test_keeps_preserving_unknown_fields() -> None:
    root = {
        "type": "object",
        "properties": {
            "metadata": {"type": "object"},
            "spec": {
                "type": "object",
                "properties": {"map": {"type": "object", "additionalProperties": {"type": "string"}}},
            },
        },
    }
    spec, notes, actions = upgraded(**schema(root), preserveUnknownFields=None)
    keep = {"x-kubernetes-preserve-unknown-fields": True}
    assert schema_of(spec) == {
        "type": "object",
        "properties": {"metadata": {"type": "object"}, "spec": {**root["properties"]["spec"], **keep}},
        **keep,
    }
    assert "preserveUnknownFields" not in spec
    assert notes == [
        "preserveUnknownFields was not set and defaults to true in v1beta1",
        "kept unknown fields with x-kubernetes-preserve-unknown-fields (use --prune to drop them) at the root, .spec",
    ]
    assert actions == []


def test_prune_option_enables_pruning() -> None:
    text = OLD.replace("  preserveUnknownFields: false\n", "").encode()
    assert b"x-kubernetes-preserve-unknown-fields" in manifests.upgrade(text).data
    assert manifests.upgrade(text, prune=True).data.decode() == NEW


def test_infers_missing_types() -> None:
    root = {
        "properties": {"spec": {"properties": {"list": {"items": {"type": "string"}}, "any": {"description": "x"}}}}
    }
    spec, notes, actions = upgraded(**schema(root))
    inner = {"list": {"type": "array", "items": {"type": "string"}}}
    any_value = {"description": "x", "x-kubernetes-preserve-unknown-fields": True}
    assert schema_of(spec) == {
        "type": "object",
        "properties": {"spec": {"type": "object", "properties": {**inner, "any": any_value}}},
    }
    assert notes == ["inferred the type that v1 requires (other types are now rejected) at the root, .spec, .spec.list"]
    assert actions == []


@pytest.mark.parametrize("junctor", ["oneOf", "anyOf"])
def test_uses_the_int_or_string_extension(junctor: str) -> None:
    port = {junctor: [{"type": "string"}, {"type": "integer"}]}
    spec, _, actions = upgraded(**schema({"type": "object", "properties": {"port": port}}))
    assert schema_of(spec)["properties"]["port"] == {"x-kubernetes-int-or-string": True}
    assert actions == []


def test_adds_a_permissive_schema() -> None:
    spec, notes, actions = upgraded(version="v1")
    assert schema_of(spec) == {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    assert notes == ["v1 had no schema: added one that accepts any object"]
    assert actions == []


def test_sets_the_default_scope() -> None:
    spec, notes, _ = upgraded(**schema({"type": "object"}), scope=None)
    assert spec["scope"] == "Namespaced"
    assert notes == ["set scope to Namespaced, the v1beta1 default"]


def test_remaining_errors_need_action() -> None:
    _, _, actions = upgraded(**schema({"type": "object", "properties": {"a": {"minimum": 1}}}))
    assert actions == [
        "spec.validation.openAPIV3Schema.properties[a].type: Required value: must not be empty for specified object fields"
    ]


def test_conflicting_version_fields_need_action() -> None:
    version = {"name": "v2", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    _, _, actions = upgraded(version="v1", versions=[version])
    assert actions == ["spec.version is v1, but spec.versions[0] is v2: v1 was dropped"]


def test_raises_if_a_document_cannot_be_rewritten() -> None:
    with pytest.raises(NotUpgradable, match="the document at line 3 cannot be read: "):
        manifests.upgrade(b"a: 1\n---\napiVersion: apiextensions.k8s.io/v1beta1\nkind: A\nkind: B\n")


@pytest.mark.parametrize(
    ("text", "malformed"),
    [
        (
            b"{{ if .Values.crds }}\nkind: A\n",
            {1: "json parse error: invalid character '{' looking for beginning of object key string"},
        ),
        (
            b"a: 1\n---\na: [1\nb: 2\n---\nb: {\n",
            {4: "yaml: did not find expected ',' or ']'", 6: "yaml: did not find expected node content"},
        ),
        (
            b"a: 1\n---\napiVersion: apiextensions.k8s.io/v1beta1\nkind: [\n",
            {4: "yaml: did not find expected node content"},
        ),
        (b'{"apiVersion": "apiextensions.k8s.io/v1beta1",', {1: "json parse error: unexpected end of JSON input"}),
        (b'{"a": 1}{"b": 2}', {}),
        (b"- no object\n", {}),
    ],
)
def test_malformed_documents_are_reported_and_unchanged(text: bytes, malformed: dict[int, str]) -> None:
    result = manifests.upgrade(text)
    assert (result.data, {item.line: str(item) for item in result.malformed}) == (text, malformed)


@pytest.mark.parametrize(
    "odd",
    [
        {"version": "v1", "validation": 1},
        {"version": "v1", "validation": {"openAPIV3Schema": {"type": "object", "properties": ["a"]}}},
        {"versions": "v1"},
        {"versions": ["v1", None]},
        {"version": "v1", "additionalPrinterColumns": {"JSONPath": 1}},
        {"version": "v1", "conversion": "Webhook", "names": None},
    ],
)
def test_mistyped_fields_are_reported_by_validation(odd: dict[str, Any]) -> None:
    assert upgraded(**odd)[2] != []


def test_crlf_file_keeps_its_line_endings_and_layout() -> None:
    assert manifests.upgrade(OLD.replace("\n", "\r\n").encode()).data.decode() == NEW.replace("\n", "\r\n")


KEEP = {"x-kubernetes-preserve-unknown-fields": True}
OBJECT = {"type": "object"}
EITHER = [{"type": "integer"}, {"type": "string"}]


@pytest.mark.parametrize(
    ("old", "added"),
    [
        ({"description": "Anything."}, KEEP),
        ({"minimum": 1}, {}),
        ({"items": {"type": "string"}}, {"type": "array"}),
        ({"additionalProperties": {"type": "string"}}, OBJECT),
        ({"items": {"type": "string"}} | KEEP, {}),
        ({"items": {"type": "string"}, "x-kubernetes-int-or-string": True}, {}),
        ({"type": "string", "anyOf": EITHER}, {}),
        ({"anyOf": [{"type": "integer", "minimum": 1}, {"type": "string"}]}, {}),
        ({"x-kubernetes-embedded-resource": True, "properties": {"metadata": OBJECT}}, OBJECT | KEEP),
    ],
    ids=str,
)
def test_adds_only_the_keywords_that_a_field_needs(old: dict[str, Any], added: dict[str, Any]) -> None:
    def nested(field: dict[str, Any]) -> dict[str, Any]:
        return OBJECT | {"additionalProperties": {"type": "array", "items": field}}

    spec, _, _ = upgraded(**schema(nested(old)), preserveUnknownFields=True)
    assert schema_of(spec) == nested(old | added)


def test_field_that_is_merely_named_metadata_keeps_unknown_fields() -> None:
    root = {"properties": {"spec": {"properties": {"metadata": OBJECT}}}}
    spec, _, _ = upgraded(**schema(root), preserveUnknownFields=True)
    assert schema_of(spec)["properties"]["spec"]["properties"]["metadata"] == OBJECT | KEEP


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"strategy": "None", "conversionReviewVersions": ["v1"], "webhookClientConfig": {}}, {"strategy": "None"}),
        (
            {"strategy": "Webhook", "conversionReviewVersions": ["v1"]},
            {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"]}},
        ),
    ],
)
def test_conversion_settings_depend_on_the_strategy(old: dict[str, Any], new: dict[str, Any]) -> None:
    assert upgraded(version="v1", conversion=old)[0]["conversion"] == new


def test_version_keeps_its_own_settings() -> None:
    versions = [{"name": "v1", "subresources": {}}, {"name": "v2"}]
    spec, _, _ = upgraded(versions=versions, subresources={"status": {}}, additionalPrinterColumns=None)
    assert [it["subresources"] for it in spec["versions"]] == [{}, {"status": {}}]
    assert "additionalPrinterColumns" not in spec["versions"][0]


def test_reports_unknown_fields_and_a_missing_version() -> None:
    assert "the server will drop the unknown field spec.typo" in upgraded(version="v1", typo=1)[1]
    assert "neither spec.version nor spec.versions is set" in upgraded()[2]
    assert upgraded()[0]["versions"] == []


def test_missing_spec_needs_action() -> None:
    (crd,) = manifests.upgrade(b"apiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition").rewritten
    assert (crd.notes[0].message, crd.notes[0].needs_action) == ("spec is missing", True)


def test_bytes_that_are_not_utf8_are_kept() -> None:
    data = b"# caf\xe9 au lait\napiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition\n"
    result = manifests.upgrade(data)
    assert result.data == data
    assert [str(error) for error in result.malformed] == ["yaml: invalid trailing UTF-8 octet (save the file as UTF-8)"]
