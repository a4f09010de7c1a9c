"""Compares an old and a new definition of a CRD version: its schema, subresources and other settings."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.meta.paths import ROOT, STATUS, FieldPath
from crdkit.checkers.diff.changes import Aspect, Change, Difference, Probe, Proof, Verdict, compatible_if, version_path
from crdkit.checkers.diff.proofs import release_proofs
from crdkit.checkers.diff.proofs.writes import prove
from crdkit.checkers.diff.schema.embedded_types import followed_type
from crdkit.checkers.diff.schema.schemas import compare_schemas
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.sampler import Sampler

SCALE: Final = ROOT / "subresources" / "scale"
STATUS_SUBRESOURCE: Final = ROOT / "subresources" / "status"
_INVALID_REPLICAS = (-1, 2**31, "example")


def is_in_use(crd: InternalCRD, name: str) -> bool:
    """Return whether a CRD serves or stores the version ``name``."""
    return name in crd.versions or name == crd.stored.storage_version.name


def storage_sampler(crd: InternalCRD) -> Sampler:
    """Return the sampler for the storage version of a CRD."""
    return Sampler(crd, crd.stored.storage_version.name)


class VersionComparison:
    """Finds and classifies the changes between an ``old`` and a ``new`` definition of a CRD version.

    ``may_be_stored`` says whether objects that are stored under ``old`` may be read under ``new``.
    """

    def __init__(self, old: Sampler, new: Sampler, *, may_be_stored: bool = True) -> None:
        self._may_be_stored = may_be_stored
        self._old = old
        self._new = new
        self._is_served = old.version.served and new.version.served

    def changes(self) -> Iterator[Change]:
        """Yield the changes to the version's schema, subresources, columns, selectable fields and deprecation."""
        yield from self._settings()
        yield from self._status()
        yield from self._scale()
        yield from map(self._classify, compare_schemas(self._old.root, self._new.root))

    def removed_fields(self) -> Iterator[Change]:
        """Yield only the changes that prune fields, which matter even to a version that is no longer served."""
        for difference in compare_schemas(self._old.root, self._new.root):
            if difference.aspect is Aspect.REMOVAL:
                yield self._classify(difference)

    def storage_losses(self) -> Iterator[Change]:
        """Yield a breaking change for each field that clients can send in this version but that is no longer saved.

        This happens if the new storage version's schema lacks the field and there is no conversion webhook.
        """
        old = self._old
        new = self._new
        if new.crd.uses_webhook or new.version.storage:
            return
        old_storage = storage_sampler(old.crd)
        storage = storage_sampler(new.crd)
        for difference in compare_schemas(new.root, storage.root):
            probe = difference.probe
            if probe and not probe.violates and (old.crd.uses_webhook or old_storage.root.find(probe.path)):
                message = f"no longer kept by the storage version {storage.version.name}"
                is_lost = difference.aspect is Aspect.REMOVAL and old.root.find(probe.path)
                change = self._classify(
                    Difference(difference.path, Verdict.REVIEW, message, probe, aspect=difference.aspect)
                )
                # Only the webhook could convert the objects that are still stored in an unserved version.
                was_converted = old.crd.uses_webhook and change.verdict is Verdict.BREAKING
                if change.proof or (is_lost and (self._is_served or was_converted)):
                    yield change

    def _classify(self, difference: Difference) -> Change:
        old = self._old
        new = self._new
        proof = self._prove(difference)
        verdict = Verdict.BREAKING if proof or self._loses_stored_field(difference) else difference.verdict
        if difference.aspect is Aspect.ADDITION and old.version.compiled.preserve_unknown_fields:
            verdict = Verdict.REVIEW  # The objects of a legacy CRD may already have any value in the field.
        return Change(
            new.crd.name,
            new.version.name,
            difference.path,
            verdict,
            difference.message,
            proof,
            undecided=verdict is Verdict.REVIEW and not difference.affects_storage,
            kubernetes_type=followed_type(difference, old.root, new.root),
            aspect=difference.aspect,
            fails_apply=self._becomes_set_of_objects(difference),
        )

    def _prove(self, difference: Difference) -> Proof | None:
        probe = difference.probe
        if probe is None:
            return None
        if not self._is_served:
            prunes = difference.aspect in (Aspect.REMOVAL, Aspect.TYPE) and self._may_be_stored
            return release_proofs.read_stored(probe.path, self._old, self._new) if prunes else None
        proof = None
        if self._becomes_set_of_objects(difference):
            proof = release_proofs.apply_list(difference.path, self._old, self._new)
        return proof or prove(probe, self._old, self._new)

    def _becomes_set_of_objects(self, difference: Difference) -> bool:
        node = self._new.root.find(difference.path)
        return difference.aspect is Aspect.TOPOLOGY and node is not None and is_set_of_objects(node.schema)

    def _loses_stored_field(self, difference: Difference) -> bool:
        """Return whether the objects that are stored in an unserved version lose a field, which needs no example."""
        if self._is_served or not self._may_be_stored or difference.aspect is not Aspect.REMOVAL:
            return False
        return not self._may_be_forbidden(difference.path)

    def _may_be_forbidden(self, path: FieldPath) -> bool:
        """Return whether a constraint of a parent, such as ``!has(self.a)``, may have kept a field from being set."""
        mentioned: set[str] = set()
        for depth, step in enumerate(path):
            parent = self._old.root.find(path[:depth])
            if parent is None:
                return True
            mentioned |= parent.hints.fields
            if step in mentioned and step not in parent.schema.required:
                return True
        return False

    def _setting(self, setting: FieldPath, verdict: Verdict, message: str, proof: Proof | None = None) -> Change:
        path = version_path(self._new.version.name).join(setting)
        if verdict is Verdict.BREAKING and not self._old.version.served:
            verdict = Verdict.REVIEW
        return Change(self._new.crd.name, None, path, verdict, message, proof)

    def _settings(self) -> Iterator[Change]:
        old, new = self._old.version, self._new.version
        if old.deprecated != new.deprecated:
            message = "now deprecated: clients get a warning" if new.deprecated else "no longer deprecated"
            yield self._setting(ROOT / "deprecated", Verdict.COMPATIBLE, message)
        if old.columns != new.columns:
            yield self._setting(ROOT / "additionalPrinterColumns", Verdict.COMPATIBLE, "printer columns changed")
        for path in old.selectable_fields:
            if path not in new.selectable_fields:
                yield self._setting(
                    ROOT / "selectableFields", Verdict.BREAKING, f"field selectors can no longer use {path}"
                )
        for path in new.selectable_fields:
            if path not in old.selectable_fields:
                yield self._setting(
                    ROOT / "selectableFields", Verdict.COMPATIBLE, f"field selectors can now use {path}"
                )

    def _status(self) -> Iterator[Change]:
        old, new = self._old, self._new
        if old.version.has_status and not new.version.has_status:
            yield self._setting(STATUS_SUBRESOURCE, Verdict.BREAKING, "the status subresource was removed")
        elif new.version.has_status and not old.version.has_status:
            message = "the status subresource was added, so other writes ignore the status"
            if old.root.child("status"):
                proof = prove(Probe(STATUS), old, new)
                yield self._setting(STATUS_SUBRESOURCE, Verdict.BREAKING, message, proof)
            else:
                yield self._setting(STATUS_SUBRESOURCE, Verdict.COMPATIBLE, message)

    def _scale(self) -> Iterator[Change]:
        old, new = self._old.version.scale, self._new.version.scale
        if old == new:
            return
        if new is None:
            yield self._setting(SCALE, Verdict.BREAKING, "the scale subresource was removed")
            return
        moved = old and any(before and before != after for before, after in zip(old, new, strict=True))
        message = "the paths of the scale subresource changed" if old else "the scale subresource was added"
        yield self._setting(SCALE, compatible_if(not moved), message)
        for json_path in new:
            if json_path and json_path not in (old or ()):
                yield from self._scale_field(json_path, is_selector=json_path == new.label_selector_path)

    def _scale_field(self, json_path: str, *, is_selector: bool) -> Iterator[Change]:
        """Yield a change if existing objects may become invalid because the scale subresource starts using a field.

        On every write, the server requires a replica count to be a non-negative int32 and a selector to be a string.
        The old schema may have allowed other values at ``json_path``, such as -1 at ``.spec.replicas``.
        """
        path = scale_field(json_path)
        node = self._old.root.find(path)
        if node is None:
            return
        schema = node.schema
        fits = schema.format == "int32" or (schema.maximum is not None and schema.maximum < 2**31)
        is_count = schema.type == "integer" and schema.minimum is not None and schema.minimum >= 0 and fits
        if schema.nullable or not (schema.type == "string" if is_selector else is_count):
            invalid = (1,) if is_selector else _INVALID_REPLICAS
            message = f"the scale subresource requires {'a string' if is_selector else 'a non-negative int32'}"
            probe = Probe(path, lambda value, _: value in invalid, values=invalid)
            yield self._classify(Difference(path, Verdict.REVIEW, message, probe))
