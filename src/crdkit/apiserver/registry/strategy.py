"""Defines the hooks through which each kind customizes create, update and delete, like Kubernetes' REST strategies."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import GroupResource, conflict
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.registry.delete_options import BACKGROUND, DeleteOptions, with_propagation_finalizer
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.tables.builder import CREATED_AT_COLUMN, NAME_COLUMN, TableColumn, build_table
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.trace.decisions import note_conflict, note_ignored

type FieldGetter = Callable[[JsonObject], str]


class Strategy:
    """The kind-specific hooks that the API verbs call: validation, warnings, table columns and deletion rules.

    Each kind, and each subresource such as /status, overrides the ones that it needs. In every method, ``new`` is
    the object being written. ``old`` is the stored object, which is None on create and must not be modified.
    """

    status_write_creates = False
    """Whether an apply to the /status of a missing object creates it, and with the next option also a PUT."""
    allow_create_on_update = False
    """Whether a PUT creates a missing object."""
    allow_unconditional_update = False
    """Whether an update may omit resourceVersion."""
    allow_unsafe_deletion = True
    """Whether DELETE supports the option ignoreStoreReadErrorWithClusterBreakingPotential."""
    return_deleted_object = False
    """Whether DELETE responds with the object instead of a Status."""
    default_propagation = BACKGROUND
    """The propagation policy of a deletion when neither the request nor a finalizer names one."""
    table_columns: Sequence[TableColumn] = (NAME_COLUMN, CREATED_AT_COLUMN)
    """The columns of ``kubectl get``. Override `table` if they depend on the release or the instance."""

    def __init__(self, info: ResourceInfo) -> None:
        self.info = info
        self.kube = info.kube

    # Reads

    def table(self) -> Table:
        """Return the columns that ``kubectl get`` shows."""
        return build_table(*self.table_columns)

    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        """Return the fields that field selectors may use besides the name and namespace.

        Each key is a path such as ``spec.nodeName``, and its value is a function that reads the field from an
        object.
        """
        return {}

    def unselectable_field_message(self, field: str) -> str:
        """Return the error message for a field selector on ``field``, which this kind does not support."""
        return f"field label not supported: {field}"

    def deprecation_warning(self) -> str | None:
        """Return the warning that accompanies every response for this resource, if it is deprecated."""
        return None

    # Writes, in the order in which the pipeline calls them

    def check_create_allowed(self, ctx: WriteContext, name: str) -> None:
        """Raise `StatusError` if no objects may be created at the moment, as when their CRD is being deleted."""

    async def authorize(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        """Raise `StatusError` if the object's content requires permissions that the requesting user lacks."""

    async def begin_write(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        """Reserve what the object needs before it is validated, such as a Service's cluster IP.

        To release the reservation if the write fails, append a callback to ``ctx.on_finish``.
        """

    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        """Reset the fields of ``new`` that clients cannot set through this endpoint, and set its generation."""

    def ignore_field(self, new: JsonObject, old: JsonObject, name: str) -> None:
        """Discard a write's change to a top-level field that this endpoint does not write, and record that."""
        note_ignored(ROOT / name, new.get(name), old.get(name), partial(self.defaults_of, new, name))
        copy_field(new, old, name)

    def defaults_of(self, obj: JsonObject, name: str) -> Sequence[Json]:
        """Return the values that a top-level field of ``obj`` would have had if the client had left it out or empty."""
        return ()

    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        """Return the validation errors of ``new``. ``old`` is None on create. May run in a worker thread."""
        return []

    def arrange_errors(self, found: list[FieldError]) -> list[FieldError]:
        """Return the errors of an invalid object, including those of its metadata, as the response lists them."""
        return found

    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        """Return the validation errors that can only be found by looking at other objects in the cluster.

        This is called on the event loop, and only if `validate` found no errors.
        """
        return []

    def error_group_kind(self, obj: JsonObject) -> GroupResource:
        """Return the API group and kind to name in a 422 error, as in ``Deployment.apps "web" is invalid``."""
        return GroupResource((obj.get("apiVersion") or "").rpartition("/")[0], obj.get("kind") or "")

    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        """Return the messages to send as Warning headers for an object that has passed validation."""
        return ()

    # Deletion

    def deletion_warnings(self, options: DeleteOptions) -> Iterable[str]:
        """Return the warnings for a delete or deletecollection request."""
        return ()

    def check_delete_preconditions(self, metadata: JsonObject, options: DeleteOptions) -> None:
        """Raise `StatusError` (409) unless the object has the UID and resourceVersion that the client specified."""
        if mismatch := options.failed_precondition(metadata):
            name, expected, actual = mismatch
            cause = "deleted and then recreated" if name == "UID" else "modified"
            note_conflict(int(metadata["resourceVersion"]))
            raise conflict(
                GroupResource(self.info.group, self.info.kind),
                metadata["name"],
                f"the {name} in the precondition ({expected}) does not match the {name} in record ({actual}). "
                f"The object might have been {cause}",
            )

    def check_delete_allowed(self, name: str) -> None:
        """Raise `StatusError` if the named object may never be deleted."""

    def begin_deletion(self, obj: JsonObject, options: DeleteOptions) -> JsonObject | None:
        """Start a kind-specific deletion, such as moving a Namespace to the Terminating phase.

        Returns the object to store in place of ``obj``, or None to delete it in the usual way.
        """
        return None

    def grace_period(self, obj: JsonObject, requested: int | None) -> int | None:
        """Return the seconds that an object gets to terminate, or None if the kind has no graceful deletion.

        ``requested`` is the gracePeriodSeconds of the delete request, if it has one.
        """
        return None

    def deletion_finalizers(self, finalizers: list[str], options: DeleteOptions) -> list[str]:
        """Return the finalizers that an object should have once its deletion starts.

        By default, ``orphan`` or ``foregroundDeletion`` is added or removed to match the propagation policy.
        """
        return with_propagation_finalizer(finalizers, options, self.default_propagation)

    def should_delete_during_update(self, new: JsonObject, old: JsonObject) -> bool:
        """Return whether an update completes a deletion: the terminating object has no finalizers or grace period."""
        return (
            old["metadata"].get("deletionTimestamp") is not None
            and not old["metadata"].get("deletionGracePeriodSeconds")
            and not new["metadata"].get("finalizers")
        )

    async def after_delete(self, cluster: Cluster, obj: JsonObject) -> None:
        """Clean up after an object has been removed from storage, for example by deleting a Service's Endpoints."""


def copy_field(target: JsonObject, source: JsonObject, name: str) -> None:
    """Give ``target`` the value that ``source`` has for a field, removing the field if ``source`` lacks it."""
    if name in source:
        target[name] = source[name]
    else:
        target.pop(name, None)


def equal_except(first: JsonObject, second: JsonObject, *ignored: str) -> bool:
    """Return whether two objects are equal apart from the ``ignored`` top-level fields. ``1`` and ``1.0`` differ."""
    for name, value in first.items():
        # Field by field, because the objects often share values, which then need no comparing.
        if value is not (other := second.get(name, ())) and name not in ignored and not deep_equal(value, other):
            return False
    return not (second.keys() - first.keys()).difference(ignored)
