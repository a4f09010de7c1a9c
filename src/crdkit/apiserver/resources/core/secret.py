"""Defaults, validation, warnings and table columns for Secrets (core/v1)."""

import base64
from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json_scanner import JsonError
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import CONFIG_KEY
from crdkit.apiserver.resources.builtin.declarative import as_promoted
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.core import key_pairs
from crdkit.apiserver.resources.core.config_map import MAX_DATA_BYTES, decoded_size, validate_immutable_data

_SERVICE_ACCOUNT_NAME: Final = "kubernetes.io/service-account.name"
_TLS: Final = "kubernetes.io/tls"
_TLS_KEYS: Final = ("tls.crt", "tls.key")
_REDACTED: Final = "<secret contents redacted>"
_DOCKER_KEYS: Final = {"kubernetes.io/dockercfg": ".dockercfg", "kubernetes.io/dockerconfigjson": ".dockerconfigjson"}
_DATA: Final = ROOT / "data"


class SecretStrategy(BuiltinStrategy):
    """Defaults and validates Secrets. ``stringData`` is merged into ``data`` and never stored."""

    metadata_rules = CORE_METADATA_RULES
    selectable_paths = ("type",)
    table_columns = (
        NAME_COLUMN,
        column("Type", "What the secret is for.", string_field("type")),
        column("Data", "The number of keys.", lambda obj: len(obj.get("data", ()))),
        AGE_COLUMN,
    )

    @override
    def keeps_empty_values(self, obj: JsonObject) -> bool:
        return bool(obj.get("immutable"))

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        data = {key: value or "" for key, value in obj.get("data", {}).items()}
        for key, value in obj.pop("stringData", {}).items():
            data[key] = base64.b64encode(value.encode("utf-8", "surrogatepass")).decode()
        if data:
            obj["data"] = data
        obj["type"] = obj.pop("type", "Opaque")

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        data = obj.get("data", {})
        for key in data:
            yield from CONFIG_KEY(key, _DATA.key(key), self.scope)
        if decoded_size(data) > MAX_DATA_BYTES:
            yield errors.too_long(_DATA, MAX_DATA_BYTES, self.kube)
        yield from _validate_required_keys(obj["type"], data, obj["metadata"].get("annotations", {}))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from as_promoted(self.validate_unchanged(new, old, "type"), self.kube)
        yield from validate_immutable_data(new, old, "data")
        yield from self.validate_object(new)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if new["type"] == _TLS:
            certificate, key = (base64.b64decode(new["data"][name]) for name in _TLS_KEYS)
            if message := key_pairs.key_pair_error(certificate, key):
                yield message


def _validate_required_keys(secret_type: str, data: JsonObject, annotations: JsonObject) -> Iterator[FieldError]:
    match secret_type:
        case "kubernetes.io/service-account-token" if not annotations.get(_SERVICE_ACCOUNT_NAME):
            yield errors.required((ROOT / "metadata" / "annotations").key(_SERVICE_ACCOUNT_NAME))
        case "kubernetes.io/basic-auth" if not {"username", "password"} & data.keys():
            yield errors.required(_DATA.key("username"))
            yield errors.required(_DATA.key("password"))
        case "kubernetes.io/ssh-auth" if not data.get("ssh-privatekey"):
            yield errors.required(_DATA.key("ssh-privatekey"))
        case "kubernetes.io/tls":
            yield from (errors.required(_DATA.key(key)) for key in _TLS_KEYS if key not in data)
        case _ if secret_type in _DOCKER_KEYS:
            yield from _validate_docker_config(_DOCKER_KEYS[secret_type], data)


def _validate_docker_config(key: str, data: JsonObject) -> Iterator[FieldError]:
    if key not in data:
        yield errors.required(_DATA.key(key))
        return
    try:
        config = json.decode(base64.b64decode(data[key]))
    except JsonError as error:
        yield errors.invalid(_DATA.key(key), _REDACTED, str(error))
        return
    if not isinstance(config, dict | None):
        yield errors.invalid(_DATA.key(key), _REDACTED, bodies.not_a_map(config))
