"""Compares an old and a new definition of a CRD version: its schema, subresources and other settings.

`schema` lists the *differences* between the two schemas, each either compatible or for review. This module asks
`proofs` for an object that each difference breaks, and turns the difference into a `CRDChange` with its final verdict.
A `Sampler` stands for one version of one CRD: it has the schema as ``root``, and generates and writes objects.
"""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.meta.paths import ROOT, STATUS, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.diff.changes import (
    Aspect,
    CRDChange,
    Difference,
    Probe,
    Proof,
    Verdict,
    compatible_if,
    version_path,
)
from crdkit.checkers.diff.proofs import release_proofs
from crdkit.checkers.diff.proofs.writes import prove
from crdkit.checkers.diff.schema.embedded_types import followed_type
from crdkit.checkers.diff.schema.schemas import compare_schemas
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.sampler import Sampler

SCALE: Final = ROOT / "subresources" / "scale"
STATUS_SUBRESOURCE: Final = ROOT / "subresources" / "status"
_INVALID_REPLICAS: Final = (-1, 2**31, "example")
"""Values that the scale subresource rejects as a replica count: negative, beyond int32, and not a number."""


def is_in_use(crd: InternalCRD, name: str) -> bool:
    """Return whether a CRD serves or stores the version ``name``.

    Clients or stored objects then depend on that version's schema, so it has to fit the other versions.
    """
    return name in crd.versions or name == crd.stored.storage_version.name


def storage_sampler(crd: InternalCRD) -> Sampler:
    """Return the sampler for the storage version of a CRD."""
    return Sampler(crd, crd.stored.storage_version.name)


@record
class VersionComparison:
    """Finds and classifies the changes between an ``old`` and a ``new`` definition of a CRD version.

    ``may_be_stored`` says whether a cluster may hold objects that were stored in this version under the old definition.
    """

    old: Sampler
    new: Sampler
    may_be_stored: bool

    @property
    def _is_served(self) -> bool:
        """Whether clients can use the version both before and after the change."""
        return self.old.version.served and self.new.version.served

    def changes(self) -> Iterator[CRDChange]:
        """Yield the changes to the version's schema, subresources, columns, selectable fields and deprecation."""
        yield from self._setting_changes()
        yield from self._status_changes()
        yield from self._scale_changes()
        yield from map(self._classify, compare_schemas(self.old.root, self.new.root))

    def removed_fields(self) -> list[CRDChange]:
        """Return only the changes that prune fields, which matter even to a version that is no longer served."""
        differences = compare_schemas(self.old.root, self.new.root)
        return [self._classify(difference) for difference in differences if difference.aspect is Aspect.REMOVAL]

    def storage_losses(self) -> Iterator[CRDChange]:
        """Yield a change for each field that clients can send in this version but that is no longer stored.

        Without a conversion webhook, the server prunes an object with the schema of the storage version before it
        stores the object. For example, if v2 becomes the storage version and lacks ``spec.a``, a client of v1 loses
        ``spec.a`` although the schema of v1 has not changed.
        """
        if self.new.crd.uses_webhook or self.new.version.storage:
            return
        had_webhook = self.old.crd.uses_webhook
        old_storage = storage_sampler(self.old.crd)
        storage = storage_sampler(self.new.crd)
        message = f"no longer kept by the storage version {storage.version.name}"
        for difference in compare_schemas(self.new.root, storage.root):
            probe = difference.probe
            # A probe without `violates` looks for a pruned value. The loss is new only if the value used to be stored.
            if probe and not probe.violates and (had_webhook or old_storage.root.find(probe.path)):
                is_lost = difference.aspect is Aspect.REMOVAL and self.old.root.find(probe.path)
                change = self._classify(
                    Difference(difference.path, Verdict.REVIEW, message, probe, aspect=difference.aspect)
                )
                # No example can be written in an unserved version, but objects may still be stored in it. The old
                # webhook could move their spec.a to a field of the storage version. Without the webhook, spec.a is
                # pruned. Without an example, the verdict is breaking only if `_loses_stored_field` has found this case.
                was_converted = had_webhook and change.verdict is Verdict.BREAKING
                if change.proof or (is_lost and (self._is_served or was_converted)):
                    yield change

    def _classify(self, difference: Difference) -> CRDChange:
        """Return the change for a schema difference, with its final verdict.

        The change is breaking if an example proves that, or if stored objects lose a field. Otherwise it keeps the
        difference's verdict, except that a field added to a legacy CRD, which prunes nothing, always needs review. A
        review counts as undecided, unless it is due to an effect on storage, such as a default.
        """
        proof = self._prove(difference)
        verdict = Verdict.BREAKING if proof or self._loses_stored_field(difference) else difference.verdict
        if difference.aspect is Aspect.ADDITION and self.old.version.compiled.preserve_unknown_fields:
            verdict = Verdict.REVIEW  # The objects of a legacy CRD may already have any value in the field.
        return CRDChange(
            self.new.crd.name,
            self.new.version.name,
            difference.path,
            verdict,
            difference.message,
            proof,
            undecided=verdict is Verdict.REVIEW and not difference.affects_storage,
            kubernetes_type=followed_type(difference, self.old.root, self.new.root),
            aspect=difference.aspect,
            fails_apply=self._becomes_set_of_objects(difference),
        )

    def _prove(self, difference: Difference) -> Proof | None:
        """Search for an object that a difference breaks, and return None if there is no probe or no example.

        No client can write to an unserved version, so there the only possible harm is that stored objects are pruned.
        """
        probe = difference.probe
        if probe is None:
            return None
        if not self._is_served:
            prunes = difference.aspect in (Aspect.REMOVAL, Aspect.TYPE) and self.may_be_stored
            return release_proofs.read_stored(probe.path, self.old, self.new) if prunes else None
        if self._becomes_set_of_objects(difference) and (
            proof := release_proofs.apply_list(difference.path, self.old, self.new)
        ):
            return proof
        return prove(probe, self.old, self.new)

    def _becomes_set_of_objects(self, difference: Difference) -> bool:
        """Return whether a difference turns a list of objects or lists into a set, which fails server-side apply."""
        node = self.new.root.find(difference.path)
        return difference.aspect is Aspect.TOPOLOGY and node is not None and is_set_of_objects(node.schema)

    def _loses_stored_field(self, difference: Difference) -> bool:
        """Return whether the objects that are stored in an unserved version lose a field, which needs no example."""
        is_only_stored = self.may_be_stored and not self._is_served
        return is_only_stored and difference.aspect is Aspect.REMOVAL and not self._may_be_forbidden(difference.path)

    def _may_be_forbidden(self, path: FieldPath) -> bool:
        """Return whether a constraint of a parent, such as ``!has(self.a)``, may have kept a field from being set.

        If no object could set the field, its removal loses nothing, so it is not called breaking without an example.
        """
        mentioned: set[str] = set()
        for depth, step in enumerate(path):
            parent = self.old.root.find(path[:depth])
            if parent is None:
                return True
            mentioned |= parent.hints.fields
            if step in mentioned and step not in parent.schema.required:
                return True
        return False

    def _setting_change(
        self, setting: FieldPath, verdict: Verdict, message: str, proof: Proof | None = None
    ) -> CRDChange:
        """Return a change to a ``setting`` of the version. It cannot be breaking if the version was not served."""
        path = version_path(self.new.version.name).join(setting)
        if verdict is Verdict.BREAKING and not self.old.version.served:
            verdict = Verdict.REVIEW
        return CRDChange(self.new.crd.name, None, path, verdict, message, proof)

    def _setting_changes(self) -> Iterator[CRDChange]:
        """Yield the changes to the version's deprecation, printer columns and selectable fields."""
        old, new = self.old.version, self.new.version
        if old.deprecated != new.deprecated:
            message = "now deprecated: clients get a warning" if new.deprecated else "no longer deprecated"
            yield self._setting_change(ROOT / "deprecated", Verdict.COMPATIBLE, message)
        if old.columns != new.columns:
            yield self._setting_change(ROOT / "additionalPrinterColumns", Verdict.COMPATIBLE, "printer columns changed")
        for path in old.selectable_fields:
            if path not in new.selectable_fields:
                yield self._setting_change(
                    ROOT / "selectableFields", Verdict.BREAKING, f"field selectors can no longer use {path}"
                )
        for path in new.selectable_fields:
            if path not in old.selectable_fields:
                yield self._setting_change(
                    ROOT / "selectableFields", Verdict.COMPATIBLE, f"field selectors can now use {path}"
                )

    def _status_changes(self) -> Iterator[CRDChange]:
        """Yield the removal or the addition of the status subresource.

        Adding it is breaking if objects could have a status, since a create or an update then ignores the status.
        """
        if self.old.version.has_status == self.new.version.has_status:
            return
        added = "the status subresource was added, so other writes ignore the status"
        if self.old.version.has_status:
            yield self._setting_change(STATUS_SUBRESOURCE, Verdict.BREAKING, "the status subresource was removed")
        elif self.old.root.child("status"):
            yield self._setting_change(
                STATUS_SUBRESOURCE, Verdict.BREAKING, added, prove(Probe(STATUS), self.old, self.new)
            )
        else:
            yield self._setting_change(STATUS_SUBRESOURCE, Verdict.COMPATIBLE, added)

    def _scale_changes(self) -> Iterator[CRDChange]:
        """Yield the changes to the scale subresource. Adding a path is compatible, but changing a path needs review."""
        old, new = self.old.version.scale, self.new.version.scale
        if old == new:
            return
        if new is None:
            yield self._setting_change(SCALE, Verdict.BREAKING, "the scale subresource was removed")
            return
        moved = old and any(before and before != after for before, after in zip(old, new, strict=True))
        message = "the paths of the scale subresource changed" if old else "the scale subresource was added"
        yield self._setting_change(SCALE, compatible_if(not moved), message)
        for json_path in new:
            if json_path and json_path not in (old or ()):
                yield from self._scale_field(json_path, is_selector=json_path == new.label_selector_path)

    def _scale_field(self, json_path: str, *, is_selector: bool) -> Iterator[CRDChange]:
        """Yield a change if existing objects may become invalid because the scale subresource starts using a field.

        On every write, the server requires a replica count to be a non-negative int32 and a selector to be a string.
        The old schema may have allowed other values at ``json_path``, such as -1 at ``.spec.replicas``.
        """
        path = scale_field(json_path)
        node = self.old.root.find(path)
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
