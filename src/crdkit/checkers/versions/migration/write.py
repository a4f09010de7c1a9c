"""The third stage: writes each object again, which stores it in the storage version.

A server stores every write in the current storage version, even an empty patch. The patch also has the object's
converted managedFields and last-applied annotation.

Only two things show that an object is no longer stored in an old version: a write of it that the server has accepted,
and its absence from a later list. An error shows neither, not even a 404. See
https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import field
from http import HTTPStatus
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.managedfields.last_applied import ANNOTATION
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, MERGE_PATCH
from crdkit.checkers.dependents.places import LAST_APPLIED
from crdkit.checkers.remote.client import ApiError
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.crds import ObjectReference, reference_to
from crdkit.checkers.versions.migration.last_applied import ManifestConverter
from crdkit.checkers.versions.migration.managed_fields import ATTEMPTS, patch_as_manager
from crdkit.checkers.versions.migration.managers.entry_conversion import EntryConverter
from crdkit.checkers.versions.migration.objects import CustomResources, Listed, explain
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, apply_configuration

_PASSES: Final = 2
"""The second pass is for the objects that a request has created after the first list, but before it saw the new CRD.

An object that appears after the second list is taken to have the new storage version, so that a busy CRD can finish.
"""


@record(frozen=False)
class WriteResult:
    """The counts and errors from writing some objects. Without ``failures``, all are stored in the storage version."""

    written: int = 0
    deleted: int = 0
    """The number of objects that another client has deleted in the meantime."""
    failures: list[str] = field(default_factory=list)
    converted: int = 0
    """The number of objects whose managedFields named an old version, and no longer do."""
    manifests: int = 0
    """The number of objects whose last-applied annotation was converted."""


class Writer:
    """Writes the objects of one CRD. One whose field managers could lose fields is written only with ``force``."""

    def __init__(self, resources: CustomResources, converter: EntryConverter, *, force: bool) -> None:
        self._resources = resources
        self._client = resources.client
        self._converter = converter
        self._manifests = ManifestConverter(resources, converter)
        self._target = crds.target(resources.crd)
        self._force = force

    def write(
        self,
        references: Sequence[ObjectReference],
        save: Callable[[Sequence[ObjectReference]], Mapping[str, str]],
        advance: Callable[[], None],
    ) -> WriteResult:
        """Write some objects, and then those that a later list has besides them.

        ``save`` gets the objects of each pass first, and returns the error for each that it could not read, by UID.
        """
        if not self._resources.served:
            return WriteResult(failures=["no version is served"])
        result = WriteResult()
        tried: set[str] = set()
        for _ in range(_PASSES):
            unsaved = save(references) if references else {}
            saved = [reference for reference in references if reference.uid not in unsaved]
            missed = self._write_all(saved, result, advance)
            missed |= unsaved
            tried.update(reference.uid for reference in references)
            try:
                remaining = crds.scan(self._client, self._resources.crd, lambda: None, is_migrated=True)
            except ApiError as error:
                result.failures.append(f"cannot list the objects that remain: {error}")
                break
            kept = [reference for reference in remaining if reference.uid in missed]
            result.deleted += len(missed) - len(kept)
            result.failures += [f"{ref}: it exists, but cannot be written: {missed[ref.uid]}" for ref in kept]
            references = [reference for reference in remaining if reference.uid not in tried]
            if result.failures or not references:
                break
        return result

    def _write_all(
        self, references: Sequence[ObjectReference], result: WriteResult, advance: Callable[[], None]
    ) -> dict[str, str]:
        """Write objects and add the outcomes to ``result``. Return the message of each 404, by the object's UID."""
        not_found = {}
        versions = self._resources.with_entry_versions(references)
        with self._resources.each(self._write_with_retries, references, versions) as outcomes:
            for reference, outcome in outcomes:
                if isinstance(outcome, WriteResult):
                    result.written += outcome.written
                    result.converted += outcome.converted
                    result.manifests += outcome.manifests
                    result.failures += [f"{reference}: {failure}" for failure in outcome.failures]
                elif outcome.code == HTTPStatus.NOT_FOUND:
                    not_found[reference.uid] = explain(outcome)
                else:
                    result.failures.append(f"{reference}: {outcome}")
                advance()
        return not_found

    def _write_with_retries(self, reference: ObjectReference, listed: Listed) -> WriteResult | ApiError:
        """Write one object, and try again after a conflict. Return the last error if that does not succeed."""
        for attempt in range(ATTEMPTS + bool(listed)):
            try:
                return self._write(reference, {} if attempt else listed)
            except ApiError as error:
                failure = error
                if error.code != HTTPStatus.CONFLICT:
                    break
        return failure

    def _write(self, reference: ObjectReference, listed: Listed) -> WriteResult:
        """Write one object with its converted metadata. Raises `ApiError`.

        The patch names the resourceVersion, so it cannot overwrite managedFields that have changed in the meantime.
        An object that another client has written is written too, since that may have used the old storage version.
        If it has nothing to convert, the patch is empty, so that a busy object causes no conflicts.
        """
        resources = self._resources
        path = resources.path(reference, resources.version)
        obj = resources.read(reference, resources.version, listed)
        current = reference_to(resources.crd, obj)
        has_old_manifest = bool(LAST_APPLIED.old_versions(obj, self._target))
        if current.resource_version != reference.resource_version and not (current.other_versions or has_old_manifest):
            return self._checked({}, self._client.call("PATCH", path, {"metadata": {}}, content_type=MERGE_PATCH))
        conversion = self._converter.convert(path, obj, listed)
        is_applied = (self._force or not conversion.problems) and self._converter.needs_apply(conversion.obj)
        if is_applied:
            configuration = apply_configuration(conversion.obj, {})
            url = f"{path}?fieldManager={FIELD_MANAGER}"
            obj = self._client.call("PATCH", url, configuration, content_type=APPLY_PATCH)
            conversion = self._converter.convert(path, obj, listed)
        if conversion.problems and not self._force:
            return WriteResult(written=int(is_applied), failures=list(conversion.problems))
        metadata = {"resourceVersion": conversion.obj["metadata"]["resourceVersion"]}
        if current.other_versions:
            metadata["managedFields"] = conversion.entries
        has_old_manifest = bool(LAST_APPLIED.old_versions(conversion.obj, self._target))
        if has_old_manifest and (manifest := self._manifests.convert(path, conversion)):
            metadata["annotations"] = {ANNOTATION: manifest}
            field = ("f:metadata", "f:annotations", f"f:{ANNOTATION}")
            return self._checked(metadata, patch_as_manager(self._client, path, metadata, field, conversion.entries))
        response = self._client.call("PATCH", path, {"metadata": metadata}, content_type=MERGE_PATCH)
        return self._checked(metadata, response)

    def _checked(self, metadata: JsonObject, response: JsonObject) -> WriteResult:
        """Return the result of a patch of an object's metadata. Raises `ApiError`."""
        written, converts = reference_to(self._resources.crd, response), "managedFields" in metadata
        if written.other_versions:
            return WriteResult(written=1, failures=["its managedFields still name another version"])
        if converts and written.resource_version == metadata["resourceVersion"]:
            return WriteResult(failures=["the server has accepted the write, but has not stored it"])
        return WriteResult(written=1, converted=int(converts), manifests=int("annotations" in metadata))
