"""The entry point for pruning, defaulting and validating custom resources against the schema of one CRD version."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Final

from crdkit.apiextensions.schema import pruning
from crdkit.apiextensions.schema.correlation import Correlated
from crdkit.apiextensions.schema.default_pruning import prune_defaults
from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.embedded import CoercionError, EmbeddedResources
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.list_types import UniqueLists
from crdkit.apiextensions.schema.metadata import decode_metadata
from crdkit.apiextensions.schema.structural import NotStructural, Structural, build
from crdkit.apiextensions.schema.validation.validator import Validator
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import ErrorKind, FieldError
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

if TYPE_CHECKING:
    from crdkit.apiextensions.schema.rules.rule_set import SchemaRules

_BLOCKING_ERRORS: Final = frozenset(
    (ErrorKind.TYPE_INVALID, ErrorKind.REQUIRED, ErrorKind.NOT_SUPPORTED, ErrorKind.TOO_LONG, ErrorKind.TOO_MANY)
)


class CompiledSchema:
    """Prunes, defaults and validates custom resources against the openAPIV3Schema of one CRD version.

    Pruning and defaulting modify the object in place. Each stage is prepared on first use. ``kube`` is the
    Kubernetes version to emulate. ``preserve_unknown_fields`` is the legacy field of a v1beta1 CRD's spec, which
    disables pruning and allows a non-structural schema.
    """

    def __init__(self, schema: JsonObject, *, kube: KubeVersion, preserve_unknown_fields: bool = False) -> None:
        self.schema: Final = schema
        self.kube: Final = kube
        self.preserve_unknown_fields: Final = preserve_unknown_fields

    @cached_property
    def structural(self) -> Structural:
        """The schema as a tree of `Structural` nodes, with unknown fields removed from its default values."""
        try:
            root = build(self.schema)
        except NotStructural:
            if not self.preserve_unknown_fields:
                raise
            return Structural(preserve_unknown_fields=True)
        prune_defaults(root, self.kube)
        return root

    # Pruning and defaulting

    def prune_and_default(self, obj: JsonObject, *, drop_invalid: bool = False) -> list[FieldPath]:
        """Prune a custom resource and apply its defaults, in place. Return the paths of the unknown fields removed.

        A metadata field of the wrong type raises `ValueError`, or is dropped if ``drop_invalid`` is set.
        """
        unknown = self.coerce(obj, drop_invalid=drop_invalid)
        self.apply_defaults(obj)
        return unknown

    def coerce(self, obj: JsonObject, *, drop_invalid: bool = False) -> list[FieldPath]:
        """Remove unknown fields, disallowed nulls and empty metadata fields from a custom resource, in place.

        Returns the paths of the unknown fields. A metadata field of the wrong type raises `ValueError` with a
        message for the client, or is removed if ``drop_invalid`` is set.
        """
        unknown = self.coerce_metadata(obj, drop_invalid=drop_invalid)
        if not self.preserve_unknown_fields:
            unknown += sorted(pruning.prune(self.structural, obj, is_resource=True, nulls=True), key=str)
        if self.has_embedded:
            unknown += sorted(self._embedded.coerce(obj, drop_invalid=drop_invalid), key=str)
        return unknown

    def coerce_metadata(self, obj: JsonObject, *, drop_invalid: bool = False) -> list[FieldPath]:
        """Remove unknown and empty fields from the top-level metadata, and return the paths of the unknown ones.

        A field of the wrong type raises `ValueError`, or is dropped if ``drop_invalid`` is set.
        """
        if "metadata" not in obj:
            return []
        obj["metadata"], unknown = decode_metadata(obj["metadata"], self.kube, drop_invalid=drop_invalid)
        return [METADATA.join(path) for path in unknown]

    def coerce_applied(self, obj: JsonObject) -> None:
        """Remove unknown and empty metadata fields in place, after a server-side apply or mutating admission.

        This includes embedded resources. Fields of the wrong type are removed only from the object's own metadata.
        """
        self.coerce_metadata(obj, drop_invalid=True)
        if self.has_embedded:
            with contextlib.suppress(CoercionError):  # Validation reports malformed embedded resources.
                self._embedded.coerce(obj)

    def prune(self, obj: JsonObject) -> list[FieldPath]:
        """Remove the fields that the schema does not specify and return their paths."""
        return [] if self.preserve_unknown_fields else pruning.prune(self.structural, obj, is_resource=True)

    def drop_nulls(self, obj: JsonObject) -> None:
        """Remove null fields that are not nullable and have no default."""
        pruning.drop_nulls(self.structural, obj)

    def apply_defaults(self, obj: JsonObject) -> None:
        """Set defaults for missing fields. Raises `StatusError` (413) if they make the object far too large."""
        if self.structural.contains_defaults:
            self._defaulter.apply(obj)

    @cached_property
    def default_growth(self) -> int:
        """The estimated factor by which this schema's defaults can multiply the number of JSON values in an object."""
        return self._defaulter.growth

    @cached_property
    def has_null_values(self) -> bool:
        """Whether an object in the schema, such as a default, has a field whose value is null."""
        return b":null" in json.encode(self.schema)

    @cached_property
    def has_embedded(self) -> bool:
        """Whether the schema uses ``x-kubernetes-embedded-resource``."""
        return self.structural.contains_embedded

    @cached_property
    def _embedded(self) -> EmbeddedResources:
        return EmbeddedResources(self.structural, self.kube)

    @cached_property
    def _defaulter(self) -> Defaulter:
        return Defaulter(self.structural)

    # Validation

    def validate(self, obj: JsonObject, old: JsonObject | None = None, *, inline: bool = False) -> list[FieldError]:
        """Validate a custom resource against the whole schema except its CEL rules.

        On update, ``old`` is the stored object, and values that have not changed may stay invalid (ratcheting). Set
        ``inline`` when calling from the event loop: too many values or errors then raise `BudgetExceeded`, so that
        the caller can retry in a worker thread.
        """
        correlated = None if old is None else Correlated(self.structural, obj, old)
        errors = self._validator.validate(obj, ROOT, correlated, inline=inline)
        if self.has_embedded:
            errors += limit_errors(self._embedded.validate(obj), self.kube, inline=inline)
        return errors + self._duplicates(obj, old, inline=inline)

    def validate_status(
        self, obj: JsonObject, old: JsonObject | None = None, *, inline: bool = False
    ) -> list[FieldError]:
        """Validate only the status of a custom resource, for a write to ``/status``.

        Errors in values that are the same in the stored object ``old`` are ignored (ratcheting). Set ``inline`` when
        calling from the event loop: too much work then raises `BudgetExceeded`, so that it can be redone in a
        thread.
        """
        if "status" not in obj:
            return []
        validator = self._status_validator
        correlated = None if old is None else Correlated(validator.schema, obj["status"], old.get("status"))
        errors = validator.validate(obj["status"], ROOT / "status", correlated, inline=inline)
        return errors + self._duplicates(obj if old is None else {"status": obj["status"]}, old, inline=inline)

    def _duplicates(self, obj: JsonObject, old: JsonObject | None, *, inline: bool) -> list[FieldError]:
        """Report duplicate items in lists whose ``x-kubernetes-list-type`` is ``set`` or ``map``.

        Nothing is reported if ``old``, the stored object, already has a duplicate in any such list.
        """
        if not self.structural.contains_unique_lists:
            return []
        if old is not None:  # A duplicate in a field that both objects share would not be reported.
            obj = {name: value for name, value in obj.items() if value is not old.get(name)}
        errors = limit_errors(self._unique_lists.validate(obj), self.kube, inline=inline)
        return [] if errors and any(self._unique_lists.validate(old)) else errors

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self.structural, self.kube)

    @cached_property
    def _status_validator(self) -> Validator:
        return Validator(self.structural.properties.get("status", Structural()), self.kube)

    @cached_property
    def _unique_lists(self) -> UniqueLists:
        return UniqueLists(self.structural)

    # CEL rules

    @cached_property
    def has_rules(self) -> bool:
        """Whether the schema uses ``x-kubernetes-validations``."""
        return self.structural.contains_rules

    @cached_property
    def rules(self) -> SchemaRules | None:
        """The schema's CEL rules, or None if there are none to run."""
        if not self.has_rules:
            return None
        from crdkit.apiextensions.schema.rules.rule_set import SchemaRules  # noqa: PLC0415 (CEL is slow to import)

        return SchemaRules.of(self.structural, self.kube)

    @property
    def has_cold_rules(self) -> bool:
        """Whether the schema has CEL rules that still need their slow first-time setup, which belongs in a thread."""
        return self.has_rules and "rules" not in self.__dict__

    @staticmethod
    def blocks_rules(errors: Iterable[FieldError]) -> bool:
        """Return whether an object's schema errors, such as a wrong type, mean that its CEL rules must be skipped."""
        return any(error.kind in _BLOCKING_ERRORS for error in errors)
