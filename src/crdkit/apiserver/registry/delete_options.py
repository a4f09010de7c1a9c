"""Parses and validates meta/v1 DeleteOptions."""

from collections.abc import Iterator
from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import run_in_thread_if
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource, bad_request, invalid, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import objectmeta
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.limits import needs_thread
from crdkit.apiserver.registry.options import flag, integer, validate_dry_run
from crdkit.apiserver.registry.request import Query, Request
from crdkit.apiserver.trace.decisions import note_dry_run

FOREGROUND: Final = "Foreground"
BACKGROUND: Final = "Background"
ORPHAN: Final = "Orphan"
IGNORE_READ_ERRORS: Final = "ignoreStoreReadErrorWithClusterBreakingPotential"

_POLICY_FINALIZERS: Final = {ORPHAN: objectmeta.ORPHAN, FOREGROUND: objectmeta.FOREGROUND_DELETION}
_KIND: Final = "DeleteOptions"


@record(frozen=False)
class DeleteOptions:
    """The parsed meta/v1 DeleteOptions of a request. A field is None if the client did not specify it."""

    uid: str | None = None
    resource_version: str | None = None
    orphan_dependents: bool | None = None
    propagation: str | None = None
    dry_run: bool = False
    fields: JsonObject = field(default_factory=dict)
    """All options that the client specified, by JSON name."""

    @property
    def is_unsafe(self) -> bool:
        """Whether the client asks to remove an object that cannot be read."""
        return bool(self.fields.get(IGNORE_READ_ERRORS))

    def failed_precondition(self, metadata: JsonObject) -> tuple[str, str, str] | None:
        """Compare an object's ``metadata`` with the UID and resourceVersion preconditions of the deletion.

        Returns the first mismatch, such as ``("UID", expected, actual)``, or None if the preconditions hold.
        """
        for name, expected, actual in (
            ("UID", self.uid, metadata.get("uid", "")),
            ("ResourceVersion", self.resource_version, metadata["resourceVersion"]),
        ):
            if expected is not None and expected != actual:
                return name, expected, actual
        return None


async def delete_options(request: Request, kube: KubeVersion) -> DeleteOptions:
    """Read the options from the body, or from the query if there is no body. Raises `StatusError`."""
    if request.body:
        fields = await run_in_thread_if(needs_thread(request), _from_body, request, kube)
    elif request.query:
        fields = _from_query(request.query)
    else:
        return DeleteOptions()
    if not kube.has(Feature.UNSAFE_DELETION):
        fields.pop(IGNORE_READ_ERRORS, None)
    if fields.get("dryRun"):
        note_dry_run()
    options = validated_delete_options(fields, kube)
    if options.is_unsafe and request.verb == "deletecollection":
        error = unsafe_option_error("is not allowed with DELETECOLLECTION, try again after removing the option")
        raise invalid(GroupResource("meta.k8s.io", _KIND), "", [error], kube)
    return options


def validated_delete_options(fields: JsonObject, kube: KubeVersion) -> DeleteOptions:
    """Validate a decoded DeleteOptions object. Raises `StatusError` (422)."""
    preconditions = fields.get("preconditions") or {}
    options = DeleteOptions(
        uid=preconditions.get("uid"),
        resource_version=preconditions.get("resourceVersion"),
        orphan_dependents=fields.get("orphanDependents"),
        propagation=fields.get("propagationPolicy"),
        dry_run=bool(fields.get("dryRun")),
        fields={
            name: value
            for name, value in fields.items()
            if name not in ("kind", "apiVersion") and value not in (None, [], {})
        },
    )
    field_errors = [*_validate_policy(options), *validate_dry_run(fields.get("dryRun") or [])]
    if options.is_unsafe:
        field_errors += _validate_unsafe(fields, kube)
    if field_errors:
        raise invalid(GroupResource("meta.k8s.io", _KIND), "", field_errors, kube)
    return options


def unsafe_option_error(detail: str, parent: FieldPath = ROOT) -> FieldError:
    """Return the field error for an unsafe deletion that is not allowed. ``parent`` is the path of the options."""
    return errors.invalid(parent / IGNORE_READ_ERRORS, value=True, detail=detail)


def with_propagation_finalizer(finalizers: list[str], options: DeleteOptions, default: str) -> list[str]:
    """Return ``finalizers`` with ``orphan``, ``foregroundDeletion`` or neither, to match the propagation policy.

    The policy comes from ``options``, else from an existing finalizer, else from ``default``.
    """
    others = [name for name in finalizers if name not in _POLICY_FINALIZERS.values()]
    policy = options.propagation
    if options.orphan_dependents is not None:
        policy = ORPHAN if options.orphan_dependents else BACKGROUND
    if policy is None:
        policy = next((name for name, finalizer in _POLICY_FINALIZERS.items() if finalizer in finalizers), default)
    return [*others, _POLICY_FINALIZERS[policy]] if policy in _POLICY_FINALIZERS else others


def _validate_policy(options: DeleteOptions) -> Iterator[FieldError]:
    policy = options.propagation
    if policy is not None and options.orphan_dependents is not None:
        yield errors.invalid(
            ROOT / "propagationPolicy", policy, "orphanDependents and deletionPropagation cannot be both set"
        )
    if policy not in (None, FOREGROUND, BACKGROUND, ORPHAN):
        yield errors.not_supported(ROOT / "propagationPolicy", policy, [FOREGROUND, BACKGROUND, ORPHAN, "nil"])


def _validate_unsafe(fields: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    if fields.get("dryRun") and not kube.has(Feature.UNSAFE_DELETION_DRY_RUN):
        yield unsafe_option_error("cannot be set together with .dryRun")
    for name in ("propagationPolicy", "orphanDependents", "gracePeriodSeconds", "preconditions"):
        if fields.get(name) is not None:
            yield unsafe_option_error(f"cannot be set together with .{name}")


def _from_query(query: Query) -> JsonObject:
    preconditions = {name: query.first(name) for name in ("uid", "resourceVersion") if query.first(name)}
    return {
        "gracePeriodSeconds": integer(query, "gracePeriodSeconds"),
        "orphanDependents": flag(query, "orphanDependents") if "orphanDependents" in query else None,
        "propagationPolicy": query.first("propagationPolicy"),
        "dryRun": list(query.all("dryRun")),
        "preconditions": preconditions or None,
        IGNORE_READ_ERRORS: flag(query, IGNORE_READ_ERRORS) if IGNORE_READ_ERRORS in query else None,
    }


def _from_body(request: Request, kube: KubeVersion) -> JsonObject:
    make_error = bad_request if kube.has(Feature.BAD_DELETE_OPTIONS_ARE_400) else unknown
    try:
        body = bodies.parse_object(request, kube, strict=False, default_type=(_KIND, "meta.k8s.io/v1"))
        if body.kind != _KIND:
            raise make_error(bodies.not_registered(body.kind, body.api_version, kube.scheme_names.options))
        return normalize("meta.v1.DeleteOptions", body.value, kube=kube)
    except (bodies.BodyError, DecodeError) as error:
        raise make_error(str(error)) from error
