"""Reading values that kube-apiserver has stored."""

import json

import pytest

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.meta.version import DEFAULT, V1_36
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.resources.apiextensions.crd_resource import decode_crd
from crdkit.apiserver.resources.stored_values import StoredValueDecoder

DECODER = StoredValueDecoder(V1_36)
KEY = "/registry/apiextensions.k8s.io/customresourcedefinitions/shirts.example.com"


def decoded(key: str, value: bytes) -> object:
    result = DECODER.decode(key, value)
    return None if result is None else json.loads(result)


def legacy_crd(**spec: object) -> bytes:
    """Return a CRD as kube-apiserver stores it: v1beta1, with the settings common to all versions at the top."""
    value = {
        "kind": "CustomResourceDefinition",
        "apiVersion": "apiextensions.k8s.io/v1beta1",
        "metadata": {
            "name": "shirts.example.com",
            "uid": "u",
            "generation": 1,
            "creationTimestamp": "2026-01-01T00:00:00Z",
        },
        "spec": {
            "group": "example.com",
            "version": "v1",
            "names": {"plural": "shirts", "singular": "shirt", "kind": "Shirt", "listKind": "ShirtList"},
            "scope": "Namespaced",
            "validation": {"openAPIV3Schema": {"type": "object"}},
            "subresources": {"status": {}},
            "additionalPrinterColumns": [{"name": "Size", "type": "string", "JSONPath": ".spec.size"}],
            "versions": [
                {"name": "v1", "served": True, "storage": True},
                {"name": "v2", "served": True, "storage": False},
            ],
            "conversion": {"strategy": "None"},
            "preserveUnknownFields": False,
            **spec,
        },
        "status": {
            "conditions": [
                {
                    "type": "NonStructuralSchema",
                    "status": "True",
                    "lastTransitionTime": "2026-01-01T00:00:00Z",
                    "reason": "Violations",
                    "message": "spec.validation.openAPIV3Schema.type: Required value: must not be empty at the root",
                }
            ],
            "acceptedNames": {"plural": "shirts", "singular": "shirt", "kind": "Shirt", "listKind": "ShirtList"},
            "storedVersions": ["v1"],
        },
    }
    return json.dumps(value).encode() + b"\n"


def test_v1beta1_crd_is_converted_to_v1() -> None:
    crd = decoded(KEY, legacy_crd())
    assert crd["apiVersion"] == "apiextensions.k8s.io/v1"
    assert crd["spec"]["conversion"] == {"strategy": "None"}
    assert "preserveUnknownFields" not in crd["spec"]
    shared = {
        "schema": {"openAPIV3Schema": {"type": "object"}},
        "subresources": {"status": {}},
        "additionalPrinterColumns": [{"name": "Size", "type": "string", "jsonPath": ".spec.size"}],
    }
    assert crd["spec"]["versions"] == [
        {"name": "v1", "served": True, "storage": True, **shared},
        {"name": "v2", "served": True, "storage": False, **shared},
    ]
    (condition,) = crd["status"]["conditions"]
    assert condition["type"] == "NonStructuralSchema"
    assert condition["message"] == "spec.validation.openAPIV3Schema.type: Required value: must not be empty at the root"


@pytest.mark.parametrize("setting", [{"preserveUnknownFields": True}, {"preserveUnknownFields": None}])
def test_legacy_crd_preserves_unknown_fields(setting: dict[str, object]) -> None:
    value = decoded(
        KEY, legacy_crd(**setting, validation={"openAPIV3Schema": {"properties": {"spec": {"$ref": "#/x"}}}})
    )
    assert value["spec"]["preserveUnknownFields"] is True
    crd = CRD(decode_crd(value, V1_36), 1, V1_36)
    obj = {
        "apiVersion": "example.com/v1",
        "kind": "Shirt",
        "metadata": {"name": "a"},
        "spec": {"size": 4},
        "more": [None],
    }
    compiled = crd.storage_version.compiled
    assert compiled.coerce(obj) == []
    compiled.apply_defaults(obj)
    assert compiled.validate(obj) == []
    assert obj["more"] == [None]


def test_v1beta1_webhook_is_converted() -> None:
    client = {"url": "https://example.com/convert"}
    assert decoded(KEY, legacy_crd(conversion={"strategy": "Webhook", "webhookClientConfig": client}))["spec"][
        "conversion"
    ] == {
        "strategy": "Webhook",
        "webhook": {"clientConfig": client, "conversionReviewVersions": ["v1beta1"]},
    }


def test_single_version_field_becomes_a_list() -> None:
    (version,) = decoded(
        KEY, legacy_crd(versions=None, version="v7", subresources=None, additionalPrinterColumns=None)
    )["spec"]["versions"]
    assert version == {"name": "v7", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}


def test_builtin_kinds_are_read_from_protobuf() -> None:
    namespace = {
        "kind": "Namespace",
        "apiVersion": "v1",
        "metadata": {
            "name": "a",
            "uid": "u",
            "creationTimestamp": "2026-01-01T00:00:00Z",
            "labels": {"kubernetes.io/metadata.name": "a"},
        },
        "spec": {"finalizers": ["kubernetes"]},
        "status": {"phase": "Active"},
    }
    assert decoded("/registry/namespaces/a", envelope.encode(namespace)) == namespace
    secret = {
        "kind": "Secret",
        "apiVersion": "v1",
        "metadata": {"name": "s", "namespace": "a"},
        "data": {"x": "eA=="},
        "type": "Opaque",
    }
    result = decoded("/registry/secrets/a/s", envelope.encode(secret))
    assert {**result, "metadata": {name: value for name, value in result["metadata"].items() if value}} == secret


def test_json_is_returned_unchanged() -> None:
    value = b'{"apiVersion":"example.com/v1","kind":"Shirt","metadata":{"name":"b"}}'
    assert DECODER.decode("/registry/example.com/shirts/a/b", value + b"\n") == value


@pytest.mark.parametrize(
    ("key", "value", "message"),
    [
        ("/registry/secrets/a/b", b"k8s:enc:aescbc:v1:key:xxx", "it is encrypted"),
        ("/registry/secrets/a/b", b"{x", "invalid character"),
        ("/registry/secrets/a/b", b"{}", "missing or malformed field"),
        ("/registry/secrets/a/b", b"??", "it is neither JSON nor protobuf"),
        ("/registry/secrets/a/b", b"k8s\0\xff", "unexpected EOF"),
        ("/registry/example.com/pods/a/b", b"k8s\0\x0a\x0a\x0a\x02v1\x12\x04Kite", "v1 Kite is not known"),
    ],
)
def test_unreadable_value_is_an_error(key: str, value: bytes, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        DECODER.decode(key, value)


@pytest.mark.parametrize(
    ("key", "handled"),
    [
        ("/registry/example.com/shirts/default/a", True),
        (KEY, True),
        ("/registry/namespaces/default", True),
        ("/registry/leases/kube-system/x", True),
        ("/registry/pods/default/a", True),
        ("/registry/services/specs/default/a", True),
        ("/registry/apiregistration.k8s.io/apiservices/v1.", True),
        ("/registry/ranges/serviceips", False),
        ("/registry/crdkit/controllers", False),
    ],
)
def test_handled_keys(key: str, handled: bool) -> None:
    assert DECODER.handles(key) is handled


def test_crd_without_a_spec_is_unreadable() -> None:
    value = b'{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"a.b"}}'
    with pytest.raises(ValueError, match="missing or malformed field: 'spec'"):
        StoredValueDecoder(DEFAULT).decode("/registry/apiextensions.k8s.io/customresourcedefinitions/a.b", value)


def test_a_kind_stored_in_its_last_beta_version_is_read_as_v1() -> None:
    type_meta = b"\n\x17resource.k8s.io/v1beta2\x12\x0bDeviceClass"
    value = envelope.MAGIC + b"\n%c%s" % (len(type_meta), type_meta) + b"\x12\x05\n\x03\n\x01a"
    obj = decoded("/registry/deviceclasses/a", value)
    assert (obj["apiVersion"], obj["metadata"]) == ("resource.k8s.io/v1", {"name": "a"})


def test_defaults_are_applied_to_protobuf_values() -> None:
    spec = {"template": {"metadata": {"labels": {"a": "b"}}}}
    value = envelope.encode({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a"}, "spec": spec})
    assert decoded("/registry/jobs/default/a", value)["metadata"]["labels"] == {"a": "b"}
