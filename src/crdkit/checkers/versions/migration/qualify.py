"""The first stage: finds out with dry runs whether the objects would keep their values and their field managers."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import field
from functools import cache
from http import HTTPStatus
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.comparison import Difference, Outcome
from crdkit.checkers.remote.client import ApiError
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.migration import crds, lost_values
from crdkit.checkers.versions.migration.added_values import AddedValues
from crdkit.checkers.versions.migration.carried_fields import FieldQuestion, fields_with_values, has_value_in
from crdkit.checkers.versions.migration.crds import ObjectReference
from crdkit.checkers.versions.migration.lost_values import Doubt, DryRun, Problem, with_defaults
from crdkit.checkers.versions.migration.managers.entry_conversion import UNDETERMINED, EntryConverter
from crdkit.checkers.versions.migration.objects import CustomResources, Listed, explain
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, REJECTED_CONTENT
from crdkit.checkers.versions.migration.watch_cache import restart_watch_cache

_EXAMPLES: Final = 3
"""With how many objects a question about a field is tried, since a rule or a policy may reject all changes to one."""


class _Example(NamedTuple):
    """An object, as it was read in an old ``version``, and the path of a zero in it."""

    reference: ObjectReference
    version: str
    obj: JsonObject
    path: FieldPath


@record(frozen=False)
class _Observation:
    """The results of the dry runs of one object."""

    problems: list[Problem] = field(default_factory=list)
    doubts: list[tuple[Doubt, _Example]] = field(default_factory=list)
    carried: dict[str, set[FieldPath]] = field(default_factory=dict)
    """The fields of each old version in which a value has come back."""
    webhook_error: str | None = None
    """Why the webhook may be down, or "" if it has responded. None if the object needs no conversion."""


@record(frozen=False)
class Qualification:
    """The reasons against a migration, each with the names of the objects that it applies to.

    Problems that differ only in their ``detail`` count as one, with the detail of the first object.
    """

    problems: dict[Problem, dict[str, None]] = field(default_factory=dict)
    webhook_errors: list[str] = field(default_factory=list)
    """For each object that needs a conversion, why the webhook may be down, or "" if it has responded."""
    first: dict[Problem, Problem] = field(default_factory=dict)
    """The first problem of each sort, by that problem without its detail."""

    def add(self, problem: Problem, names: Iterable[str]) -> None:
        """Record a problem of some objects."""
        example = self.first.setdefault(problem._replace(detail=""), problem)
        self.problems.setdefault(example, {}).update(dict.fromkeys(names))

    @property
    def has_errors(self) -> bool:
        """Whether a problem stops the migration."""
        return any(problem.severity is Severity.ERROR for problem in self.problems)


class Qualifier:
    """Checks the objects of one CRD. It writes none of them."""

    def __init__(self, resources: CustomResources, converter: EntryConverter) -> None:
        self._resources = resources
        self._converter = converter
        self._uses_webhook = crds.uses_webhook(resources.crd)
        self._added = AddedValues(resources, converter)

    def restart_watch_cache_if_safe(self, result: Qualification, *, force: bool) -> str:
        """Make the server convert the objects with the present webhook. Return "", or why no write may follow.

        The server keeps its converted copies if the webhook loses a value or fails, since the next write of any client
        would store that loss. With ``force``, it is enough that it converts one object. Raises `ApiError` if the
        server rejects the request.
        """
        resources, errors = self._resources, result.webhook_errors
        is_unserved = bool(crds.predict_losses(resources.crd))
        has_converted_copies = self._uses_webhook and (errors or is_unserved)
        is_stopped = not force and (result.has_errors or is_unserved)
        if is_stopped or not has_converted_copies:
            return ""
        if errors and all(errors):
            return errors[0]
        return "" if restart_watch_cache(resources.client, resources.crd) else "the server has not reacted"

    def check_managers(self, references: Sequence[ObjectReference], result: Qualification) -> None:
        """Add the reasons why a field manager could lose fields to ``result``."""
        resources = self._resources
        managed = [reference for reference in references if reference.other_versions]
        with resources.each(self._check_managers, managed, resources.with_entry_versions(managed)) as results:
            for reference, messages in results:
                for message in messages:
                    result.add(Problem(message), [str(reference)])

    def check_values(self, references: Sequence[ObjectReference], advance: Callable[[], None]) -> Qualification:
        """Return the problems with the objects' values."""
        resources, result = self._resources, Qualification()
        carried: dict[str, set[FieldPath]] = {version: set() for version in resources.old_versions}
        doubted: dict[tuple[str, Doubt], list[str]] = {}
        examples: dict[tuple[str, FieldPath], dict[str, _Example]] = {}
        with resources.each(self._observe, references, [*resources.old_versions, resources.version]) as observations:
            for reference, observation in observations:
                for problem in observation.problems:
                    result.add(problem, [str(reference)])
                for version, fields in observation.carried.items():
                    carried[version] |= fields
                for doubt, example in observation.doubts:
                    doubted.setdefault((example.version, doubt), []).append(str(reference))
                    if len(known := examples.setdefault((example.version, doubt.field), {})) < _EXAMPLES:
                        known[reference.uid] = example
                if (error := observation.webhook_error) is not None:
                    result.webhook_errors.append(error and f"{reference}: {error}")
                advance()
        responses = {
            (version, path): has_value_in(path, carried[version]) or self._ask(path, found.values())
            for (version, path), found in examples.items()
        }
        for (version, doubt), names in doubted.items():
            if loss := doubt.problem(is_carried=responses[version, doubt.field]):
                result.add(loss, names)
        return result

    def _ask(self, path: FieldPath, examples: Iterable[_Example]) -> bool | None:
        """Return whether the webhook carries a field's values, or None if no dry run shows it."""
        resources = self._resources
        for reference, version, obj, location in examples:
            has_status = crds.has_status(resources.crd, version)
            question = FieldQuestion(resources.client, resources.schemas[version], path, has_status=has_status)
            if (is_carried := question.ask(resources.path(reference, version), obj, location)) is not None:
                return is_carried
        return None

    def _observe(self, reference: ObjectReference, listed: Listed) -> _Observation:
        """Write an object in a dry run, in each version in which it may be stored.

        The API does not say which one that is. But the server adds the defaults of the stored version on every read,
        so an object that lacks a default of v1 when it is read in v1 is not stored in v1.
        """
        resources, observation = self._resources, _Observation()
        try:
            new = resources.read(reference, resources.version, listed)
            written = cache(lambda: self._dry_run(reference, resources.version, new))
            for version in resources.old_versions:
                obj = resources.read(reference, version, listed)
                if with_defaults(obj, resources.schemas[version]) == obj:
                    observation.webhook_error = ""
                    self._compare(reference, version, self._dry_run(reference, version, obj), new, written, observation)
            if observation.webhook_error is None or resources.version != crds.storage_version(resources.crd):
                self._compare(reference, resources.version, written(), new, written, observation)
        except ApiError as error:
            if listed and error.code == HTTPStatus.CONFLICT:
                return self._observe(reference, {})
            # After a conflict, another client has already written the object in the storage version.
            if error.code != HTTPStatus.CONFLICT and not resources.is_deleted(error):
                observation.problems.append(Problem(f"cannot check which values would be lost: {explain(error)}"))
                if error.code not in REJECTED_CONTENT:
                    observation.webhook_error = explain(error)
        return observation

    def _dry_run(self, reference: ObjectReference, version: str, obj: JsonObject) -> DryRun:
        url = f"{self._resources.path(reference, version)}?dryRun=All&fieldManager={FIELD_MANAGER}"
        patch = {"metadata": {"resourceVersion": obj["metadata"]["resourceVersion"]}}
        after = self._resources.client.call("PATCH", url, patch, content_type=MERGE_PATCH)
        return DryRun(self._resources.schemas[version], obj, after)

    def _compare(
        self,
        reference: ObjectReference,
        version: str,
        dry_run: DryRun,
        new: JsonObject,
        written: Callable[[], DryRun],
        observation: _Observation,
    ) -> None:
        """Add what a dry run shows to an observation. ``written`` makes the dry run of the ``new`` object."""
        is_converted = self._uses_webhook and version != self._resources.version
        zeros: list[tuple[Doubt, FieldPath]] = []
        for difference in lost_values.find_differences(dry_run):
            is_omitted = is_converted and lost_values.is_omitted_struct(difference, dry_run)
            if is_omitted:
                zeros.append((Doubt(difference.field, "{}", is_in_place=False), difference.path))
            is_expected = (
                is_omitted
                # Without a webhook, only pruning omits a value.
                or (lost_values.is_usual_in_go(difference) and (self._uses_webhook or difference.after is not ABSENT))
                or _is_rewritten_annotation(difference, new, written)
                or lost_values.is_reformatted(difference)
                or self._added.is_explained(self._resources.path(reference, version), dry_run, difference, new)
            )
            severity = Severity.WARNING if is_expected else Severity.ERROR
            observation.problems.append(lost_values.describe(difference, severity))
        if is_converted:
            schema = self._resources.schemas[self._resources.version]
            zeros += lost_values.find_doubts(dry_run, schema, with_defaults(new, schema))
            observation.doubts += [(doubt, _Example(reference, version, dry_run.before, path)) for doubt, path in zeros]
            observation.carried[version] = fields_with_values(dry_run.after, dry_run.schema)

    def _check_managers(self, reference: ObjectReference, listed: Listed) -> Sequence[str]:
        """Return the reasons why the field managers of an object could lose fields in the migration."""
        resources = self._resources
        path = resources.path(reference, resources.version)
        try:
            conversion = self._converter.convert(path, resources.read(reference, resources.version, listed), listed)
            if not conversion.problems:
                self._converter.try_with_defaults(path, conversion.obj)
        except ApiError as error:
            return () if resources.is_deleted(error) else [f"{UNDETERMINED}: {error}"]
        return conversion.problems


def _is_rewritten_annotation(difference: Difference, new: JsonObject, written: Callable[[], DryRun]) -> bool:
    """Return whether a changed annotation is maintained by a webhook, so that the change is expected.

    If the ``new`` object has the annotation, it must change in the dry run ``written`` too, as a timestamp would. If
    only the old version has it, its value must look like a JSON object, in which a conversion keeps its data.
    """
    if difference.path.parent != METADATA / "annotations" or difference.outcome is not Outcome.CHANGED:
        return False
    converted = paths.get(new, difference.path)
    if converted is ABSENT:
        return bool(difference.before.startswith("{") and difference.after.startswith("{"))
    return bool(converted != paths.get(written().after, difference.path))
