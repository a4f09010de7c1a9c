"""Whole documents, in both versions of OpenAPI."""

from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.protobuf_wire import LENGTH, iter_fields
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import V1_36, V1_37
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.openapi import gnostic, v2, v3
from crdkit.apiserver.openapi.builtin_schemas import descriptions
from tests.support.apiserver.kites import kite, version

KITE = {"group": "example.com", "version": "v1", "kind": "Kite"}


def references(value: Json) -> Iterator[str]:
    if isinstance(value, dict):
        for key, child in value.items():
            if key == "$ref" and isinstance(child, str):
                yield child
            else:
                yield from references(child)
    elif isinstance(value, list):
        for child in value:
            yield from references(child)


def crd_document() -> JsonObject:
    return v3.build_document((), kite(version()).versions, V1_36)


def core_document() -> JsonObject:
    return v3.build_document([kind for kind in all_kinds(V1_36) if not kind.group], (), V1_36)


@cache
def v2_document() -> JsonObject:
    return v2.build_document(all_kinds(V1_36), kite(version()).versions, V1_36)


@pytest.mark.parametrize("document", [crd_document(), core_document()], ids=["crd", "core"])
def test_v3_references_resolve(document: JsonObject) -> None:
    present = {f"#/components/schemas/{name}" for name in document["components"]["schemas"]}
    assert set(references(document)) <= present


def test_v2_references_resolve() -> None:
    document = v2_document()
    present = {f"#/{part}/{name}" for part in ("definitions", "parameters") for name in document[part]}
    assert set(references(document)) == present


def test_crd_document_has_no_unrelated_schemas() -> None:
    schemas = crd_document()["components"]["schemas"]
    assert [name for name in schemas if not name.startswith("io.k8s.apimachinery.pkg.apis.meta.v1.")] == [
        "com.example.v1.Kite",
        "com.example.v1.KiteList",
    ]


def test_patch_advertises_field_validation() -> None:
    for document in (crd_document(), v2_document()):
        patch = document["paths"]["/apis/example.com/v1/namespaces/{namespace}/kites/{name}"]["patch"]
        assert patch["x-kubernetes-group-version-kind"] == KITE
        assert {"fieldValidation", "dryRun"} <= {each.get("name") for each in patch["parameters"]}


def test_v2_lists_the_patch_types() -> None:
    paths = v2_document()["paths"]
    json_types = ["application/json-patch+json", "application/merge-patch+json"]
    assert paths["/apis/example.com/v1/namespaces/{namespace}/kites/{name}"]["patch"]["consumes"] == [
        *json_types,
        "application/apply-patch+yaml",
    ]
    built_in_types = [*json_types, "application/strategic-merge-patch+json", "application/apply-patch+yaml"]
    assert paths["/api/v1/namespaces/{name}"]["patch"]["consumes"] == built_in_types


def test_empty_parameter_lists_are_omitted() -> None:
    assert "parameters" not in v2_document()["paths"]["/apis/example.com/v1/kites"]["get"]


def test_crds_of_one_group_version_share_a_document() -> None:
    both = [kite(version()).versions[0], kite(version(), plural="skies", kind="Sky").versions[0]]
    paths = v3.build_document((), both, V1_36)["paths"]
    assert "/apis/example.com/v1/kites" in paths
    assert "/apis/example.com/v1/skies" in paths


def test_shared_parameters_with_one_name_are_kept_apart() -> None:
    shared = v2_document()["parameters"]
    assert all(key[:-8] == f"{parameter['name']}-" for key, parameter in shared.items())
    assert sum(parameter["name"] == "fieldManager" for parameter in shared.values()) == 2


def fields(data: bytes) -> dict[int, list[bytes]]:
    """Return the length-delimited fields of a protobuf message by number."""
    result: dict[int, list[bytes]] = {}
    for number, wire_type, payload in iter_fields(memoryview(data), "test"):
        if wire_type == LENGTH:
            result.setdefault(number, []).append(bytes(payload))
    return result


@pytest.mark.slow
def test_v2_protobuf_has_yaml_extensions() -> None:
    document = v2_document()
    encoded = fields(gnostic.encode(document))
    assert encoded[1] == [b"2.0"]
    assert [fields(pair)[1][0].decode() for pair in fields(encoded[8][0])[2]] == list(document["paths"])
    types = {fields(pair)[1][0].decode(): fields(pair)[2][0] for pair in fields(encoded[9][0])[1]}
    assert list(types) == list(document["definitions"])
    kind = fields(types["com.example.v1.Kite"])
    names = [fields(pair)[1][0] for pair in fields(kind[25][0])[1]]
    assert names == [b"apiVersion", b"kind", b"metadata"]
    assert fields(kind[22][0])[1] == [b"object"]
    extension = fields(kind[31][0])
    assert extension[1] == [b"x-kubernetes-group-version-kind"]
    assert fields(extension[2][0])[2] == [b"- group: example.com\n  kind: Kite\n  version: v1\n"]


def test_v3_protobuf_matches_a_schema_recorded_from_kube_apiserver() -> None:
    recorded = Path(__file__).with_name("recorded")
    schema = json.decode((recorded / "schema.json").read_bytes())
    assert (recorded / "schema.pb").read_bytes() in gnostic.encode({"components": {"schemas": {"a": schema}}})


def test_v2_publishes_a_quantity_as_a_string() -> None:
    assert v2_document()["definitions"]["io.k8s.apimachinery.pkg.api.resource.Quantity"] == {"type": "string"}


def test_descriptions_refer_to_existing_fields() -> None:
    for name, described in descriptions().items():
        if "." in name:
            kube = V1_37 if name.startswith("storagemigration.v1.") else V1_36
            assert described.keys() <= {"_", *json_fields(name, kube)}, name
