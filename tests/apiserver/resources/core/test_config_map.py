"""ConfigMaps and Secrets."""

import base64
from typing import Any

import pytest

from crdkit.apiserver.resources.core.config_map import MAX_DATA_BYTES
from tests.support.apiserver.resources import create_errors, decoded, update_errors

KEY_RULE = (
    "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', "
    "regex used for validation is '[-._a-zA-Z0-9]+')"
)
IMMUTABLE = "Forbidden: field is immutable when `immutable` is set"


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@pytest.mark.parametrize(
    ("obj", "expected"),
    [
        ({"data": {"Ok_1.-": "x", ".hidden": "x"}}, []),
        ({"data": {"a b": "x"}}, [f'data[a b]: Invalid value: "a b": {KEY_RULE}']),
        ({"data": {"": "x"}}, [f'data[]: Invalid value: "": {KEY_RULE}']),
        ({"data": {".": "x"}}, ["data[.]: Invalid value: \".\": must not be '.'"]),
        ({"data": {"..": "x"}}, ["data[..]: Invalid value: \"..\": must not be '..'"]),
        ({"binaryData": {"..x": "eA=="}}, ["binaryData[..x]: Invalid value: \"..x\": must not start with '..'"]),
        (
            {"data": {"k": "x"}, "binaryData": {"k": "eA=="}},
            ['data[k]: Invalid value: "k": duplicate of key present in binaryData'],
        ),
        ({"data": {"k": "x" * MAX_DATA_BYTES}}, []),
        (
            {"data": {"k": "x" * (MAX_DATA_BYTES - 2)}, "binaryData": {"l": "AAAA"}},
            ["[]: Too long: may not be more than 1048576 bytes"],
        ),
    ],
)
def test_validates_keys_and_size(obj: dict[str, Any], expected: list[str]) -> None:
    assert create_errors("ConfigMap", obj) == expected


def test_null_binary_data_is_empty() -> None:
    assert decoded("ConfigMap", {"data": {"a": None}, "binaryData": {"b": None}})["binaryData"] == {"b": ""}


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        ({"data": {"k": "v"}, "immutable": True}, []),
        ({"data": {"k": "w"}, "immutable": True}, [f"data: {IMMUTABLE}"]),
        ({"data": {"k": "v"}}, [f"immutable: {IMMUTABLE}"]),
        ({"binaryData": {"b": "eA=="}}, [f"immutable: {IMMUTABLE}", f"data: {IMMUTABLE}", f"binaryData: {IMMUTABLE}"]),
    ],
)
def test_immutable_data_cannot_change(new: dict[str, Any], expected: list[str]) -> None:
    assert update_errors("ConfigMap", {"data": {"k": "v"}, "immutable": True}, new) == expected


def test_string_data_is_merged_into_data() -> None:
    result = decoded("Secret", {"data": {"a": encoded("old"), "b": encoded("b")}, "stringData": {"a": "new"}})
    assert result == {
        "kind": "Secret",
        "apiVersion": "v1",
        "metadata": {"name": "a"},
        "data": {"a": encoded("new"), "b": encoded("b")},
        "type": "Opaque",
    }


@pytest.mark.parametrize(
    ("kind", "data", "expected"),
    [
        ("example.com/mine", {}, []),
        ("kubernetes.io/tls", {"tls.crt": ""}, ["data[tls.key]: Required value"]),
        ("kubernetes.io/basic-auth", {}, ["data[username]: Required value", "data[password]: Required value"]),
        ("kubernetes.io/basic-auth", {"password": encoded("x")}, []),
        ("kubernetes.io/ssh-auth", {"ssh-privatekey": ""}, ["data[ssh-privatekey]: Required value"]),
        ("kubernetes.io/dockercfg", {}, ["data[.dockercfg]: Required value"]),
        (
            "kubernetes.io/dockerconfigjson",
            {".dockerconfigjson": encoded("nope")},
            [
                (
                    'data[.dockerconfigjson]: Invalid value: "<secret contents redacted>": '
                    "invalid character 'o' in literal null (expecting 'u')"
                )
            ],
        ),
        (
            "kubernetes.io/dockerconfigjson",
            {".dockerconfigjson": encoded("[]")},
            [
                (
                    'data[.dockerconfigjson]: Invalid value: "<secret contents redacted>": '
                    "json: cannot unmarshal array into Go value of type map[string]interface {}"
                )
            ],
        ),
        (
            "kubernetes.io/service-account-token",
            {},
            ["metadata.annotations[kubernetes.io/service-account.name]: Required value"],
        ),
    ],
)
def test_secret_types_require_their_keys(kind: str, data: dict[str, str], expected: list[str]) -> None:
    assert create_errors("Secret", {"type": kind, "data": data}) == expected


def test_secret_type_is_immutable() -> None:
    old = {"type": "example.com/mine"}
    assert update_errors("Secret", old, {}) == ['type: Invalid value: "Opaque": field is immutable']
