"""kube-apiserver's ``--runtime-config`` option, which enables and disables built-in API versions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import field
from typing import Final

from crdkit.meta.records import record
from crdkit.scheme.kinds import BuiltinKind

_CONFIGURABLE: Final = ("storagemigration.k8s.io/v1", "storagemigration.k8s.io/v1beta1")
_BOOLEANS: Final = {"": True, "true": True, "1": True, "false": False, "0": False}


class RuntimeConfigError(ValueError):
    """A ``--runtime-config`` value is invalid or names an API that cannot be configured."""


@record
class RuntimeConfig:
    """The APIs that were explicitly enabled or disabled, by ``group/version``."""

    overrides: Mapping[str, bool] = field(default_factory=dict)

    @classmethod
    def parse(cls, values: Iterable[str]) -> RuntimeConfig:
        """Parse comma-separated lists of ``group/version=true|false``. Raises `RuntimeConfigError`."""
        return cls(dict(_parse_setting(setting) for value in values for setting in value.split(",") if setting))

    def is_enabled(self, kind: BuiltinKind, *, default: bool) -> bool:
        """Report whether a kind's API version is enabled."""
        return self.overrides.get(kind.api_version, default)


def _parse_setting(setting: str) -> tuple[str, bool]:
    api_version, _, value = setting.partition("=")
    if api_version not in _CONFIGURABLE:
        raise RuntimeConfigError(f"{api_version!r} cannot be configured; supported APIs: {', '.join(_CONFIGURABLE)}")
    if value not in _BOOLEANS:
        raise RuntimeConfigError(f"{setting!r} is neither true nor false")
    return api_version, _BOOLEANS[value]
