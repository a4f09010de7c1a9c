"""Warnings and table columns for ServiceAccounts (core/v1)."""

from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.meta.errors import field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.handlers.action import ActionHandler
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.core.token_request import create_token

_ENFORCE_MOUNTABLE: Final = "kubernetes.io/enforce-mountable-secrets"


class ServiceAccountStrategy(BuiltinStrategy):
    """Handles ServiceAccounts and their /token subresource. Only the ``name`` of each item in ``secrets`` is stored."""

    metadata_rules = CORE_METADATA_RULES
    return_deleted_object = True

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        if secrets := obj.get("secrets"):
            obj["secrets"] = [{"name": secret["name"]} if secret.get("name") else {} for secret in secrets]

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        self.prepare_for_create(new)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if _enforces_mountable_secrets(new) and not (old and _enforces_mountable_secrets(old)):
            yield (
                field_warning(
                    (METADATA / "annotations").key(_ENFORCE_MOUNTABLE),
                    "deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets",
                )
            )

    @override
    def actions(self) -> Mapping[str, ActionHandler]:
        return {"token": create_token}

    @override
    def table(self) -> Table:
        if self.kube.has(Feature.NO_SERVICE_ACCOUNT_SECRETS_COLUMN):
            return build_table(NAME_COLUMN, AGE_COLUMN)
        secrets = column("Secrets", "The number of listed secrets.", lambda obj: len(obj.get("secrets", ())))
        return build_table(NAME_COLUMN, secrets, AGE_COLUMN)


def _enforces_mountable_secrets(account: JsonObject) -> bool:
    return _ENFORCE_MOUNTABLE in account["metadata"].get("annotations", ())
