"""Validation and table columns for LeaseCandidates, which take part in coordinated leader election."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, invalid_if, one_of
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Required, Scope, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.cel.libraries import semver_parser
from crdkit.cel.libraries.semver_parser import Semver, SemverError

_OLDEST: Final = "OldestEmulationVersion"
_ZERO: Final = semver_parser.parse("0.0.0")


def _parse(text: str) -> Semver | None:
    try:
        return semver_parser.parse(text)
    except SemverError:
        return None


def _validate_election(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate that the versions and the strategy agree. A version that is invalid counts as 0.0.0."""
    binary, emulated = (_parse(spec.get(name, "")) or _ZERO for name in ("binaryVersion", "emulationVersion"))
    if spec["binaryVersion"] and "emulationVersion" in spec and binary.compare(emulated) < 0:
        detail = "must be greater than or equal to `emulationVersion`"
        yield errors.invalid(path / "binaryVersion", spec["binaryVersion"], detail)
    if spec.get("strategy") == _OLDEST and emulated.compare(_ZERO) == 0:
        yield errors.required(path / "emulationVersion", f"must be specified when `strategy` is '{_OLDEST}'")


def _validate_strategy(strategy: str, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    # kube-apiserver repeats the name of the field in the path.
    return (QUALIFIED_NAME if "/" in strategy else one_of(_OLDEST))(strategy, path / "strategy", scope)


_VERSION: Final = invalid_if(lambda text: _parse(text) is None, "must be a valid semantic version")
_SPEC: Final = struct(
    _validate_election,
    struct(strategy=Required(_validate_strategy)),
    leaseName=Required(),
    emulationVersion=_VERSION,
    binaryVersion=Required(_VERSION),
)


class LeaseCandidateStrategy(BuiltinStrategy):
    """Validates LeaseCandidates. No leader is elected among them."""

    allow_create_on_update = True
    allow_unconditional_update = False
    spec_check = staticmethod(_SPEC)
    immutable_paths = ("spec.leaseName",)
    table_columns = (
        NAME_COLUMN,
        column("LeaseName", "The lease that the candidate contends for.", string_field("spec.leaseName")),
        # kube-apiserver has no descriptions for these two.
        column("BinaryVersion", "", string_field("spec.binaryVersion")),
        column("EmulationVersion", "", string_field("spec.emulationVersion")),
        AGE_COLUMN,
    )

    @override
    def validate_name(self, name: str, /) -> list[str]:
        return names.config_key(name)
