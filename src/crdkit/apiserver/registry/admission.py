"""Runs admission for one write: the built-in plugins, then the policies and webhooks of `apiserver.admission`.

The plugins work on the server's decoded objects, while policies and webhooks must see an object as kube-apiserver would
send it, and may return anything. This module converts between the two forms. Most writes match no policy or webhook, so
the selectors are checked first, and nothing is converted for those writes.
"""

from collections.abc import Callable, Sequence
from dataclasses import field
from functools import cached_property, partial
from typing import Final, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.admission.admission import Admission
from crdkit.apiserver.admission.attributes import (
    CREATE,
    DELETE,
    UPDATE,
    AdmittedResource,
    Attributes,
    EquivalentResource,
    GroupVersionKind,
    GroupVersionResource,
)
from crdkit.apiserver.admission.prefilter import Candidate, any_selects
from crdkit.apiserver.managedfields import entries
from crdkit.apiserver.managedfields.entries import InvalidManagedFields
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.registry import limits, metadata
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.encoding.codec import Codec, ObjectDecodeError, type_of
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Endpoint

_ABSENT: Final = object()
_MAX_CACHED_STEPS: Final = 4096


class AdmissionPlugin:
    """Base class of the built-in admission plugins, such as LimitRanger and ResourceQuota.

    A server has one instance of each plugin and calls it on the event loop. The methods receive the incoming object
    as ``new`` and the stored one as ``old``, which is None on create and must not be modified. They raise
    `StatusError` to reject the request.
    """

    validates_last = False
    """Whether `validate` runs after the policies and webhooks, as quota does because it has side effects."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        """Modify ``new`` in place. Must be idempotent: it runs again if a webhook or policy changes the object."""

    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        """Raise `StatusError` to reject the write. ``new`` has already passed the field validation of its kind."""

    async def validate_delete(self, ctx: WriteContext) -> None:
        """Raise `StatusError` to reject the deletion of an object."""


@record
class _Steps:
    """The admission plugins, webhooks and policies that may apply to one sort of write, such as creating a Pod.

    The fields are listed in the order in which they run.
    """

    mutating_plugins: Sequence[AdmissionPlugin]
    mutating: Sequence[Candidate]
    validating_plugins: Sequence[AdmissionPlugin]
    validating: Sequence[Candidate]
    last_plugins: Sequence[AdmissionPlugin]
    deletion_plugins: Sequence[AdmissionPlugin]
    """These run only for a deletion, and then first."""


@record
class AdmissionChain:
    """The admission plugins, webhooks and policies that a server runs on writes.

    ``AdmissionChain()`` has none of them and so admits every write, as offline validation needs.
    """

    dynamic: Admission | None = None
    """The admission webhooks and policies."""
    plugins_for: Callable[[Endpoint], Sequence[AdmissionPlugin]] = lambda _: ()
    _steps: dict[tuple[int, int, str, str], _Steps] = field(default_factory=dict)

    def steps_for(self, endpoint: Endpoint, operation: str) -> _Steps:
        """Return the plugins, webhooks and policies that can apply to a CREATE, UPDATE or DELETE on an endpoint."""
        generation = self.dynamic.configurations.generation if self.dynamic else 0
        key = (generation, endpoint.resource.serial, endpoint.subresource, operation)
        if (steps := self._steps.get(key)) is None:
            if len(self._steps) >= _MAX_CACHED_STEPS or next(iter(self._steps), key)[0] != generation:
                self._steps.clear()
            steps = self._steps[key] = self._find_steps(endpoint, operation)
        return steps

    def _find_steps(self, endpoint: Endpoint, operation: str) -> _Steps:
        plugins, dynamic = self.plugins_for(endpoint), self.dynamic
        validators = [plugin for plugin in plugins if type(plugin).validate is not AdmissionPlugin.validate]
        write = (_EndpointTarget(endpoint), operation, endpoint.subresource)
        return _Steps(
            [plugin for plugin in plugins if type(plugin).mutate is not AdmissionPlugin.mutate],
            dynamic.mutating_prefilter.candidates(*write) if dynamic else (),
            [plugin for plugin in validators if not plugin.validates_last],
            dynamic.validating_prefilter.candidates(*write) if dynamic else (),
            [plugin for plugin in validators if plugin.validates_last],
            [plugin for plugin in plugins if type(plugin).validate_delete is not AdmissionPlugin.validate_delete],
        )


class RequestAdmission:
    """The mutating and validating admission phases of one request."""

    def __init__(self, chain: AdmissionChain, ctx: WriteContext, endpoint: Endpoint, old: JsonObject | None) -> None:
        self._ctx, self._endpoint, self._old = ctx, endpoint, old
        self._operation = DELETE if ctx.request.verb.startswith("delete") else CREATE if old is None else UPDATE
        self._dynamic, self._steps = chain.dynamic, chain.steps_for(endpoint, self._operation)
        self._name = "" if ctx.request.verb == "deletecollection" else ctx.request.name
        self._raw_metadata: dict[str, tuple[Json, Json]] = {}
        """The raw and the decoded value of each metadata field that admission left malformed."""

    async def mutate(self, view: JsonObject) -> JsonObject:
        """Run mutating admission and return the mutated object. Raises `StatusError` if the write is denied.

        ``view`` is the object that the client is writing, which for /scale is a Scale. It may be modified in place.
        """
        for plugin in self._steps.mutating_plugins:
            await plugin.mutate(self._ctx, view, self._old)
        if (dynamic := self._dynamic_if_selected(self._steps.mutating, view)) is None:
            return view
        sent = self._with_applied_values(await self._ctx.run(self._endpoint.codec.to_external, view))
        attributes = self._attributes(
            sent, self._old and await self._ctx.run(self._endpoint.view_for_update, self._old)
        )
        await dynamic.chain.mutate(attributes, partial(self._reinvoke_plugins, attributes))
        if attributes.obj is sent or attributes.obj is None:
            return view
        self._ctx.canonical = False  # Unknown fields from admission are stored, and pruned on each read.
        self._ctx.use_thread = self._ctx.use_thread or limits.is_large_object(attributes.obj)
        return await self._ctx.run(self._decode_mutated, attributes.obj, view)

    async def _reinvoke_plugins(self, attributes: Attributes) -> None:
        """Run the mutating plugins again on a built-in object that webhooks or policies have changed."""
        ctx, codec, obj = self._ctx, self._endpoint.codec, attributes.obj
        if obj is None or not ctx.info.typed:
            return
        ctx.use_thread = ctx.use_thread or limits.is_large_object(obj)
        view = await ctx.run(lambda: codec.from_external(deep_copy(obj)))
        for plugin in self._steps.mutating_plugins:
            await plugin.mutate(ctx, view, self._old)
        if (mutated := await ctx.run(codec.to_external, view)) != obj:
            attributes.obj = mutated  # Only if needed: a copied Job no longer shares its labels with its template.

    async def validate(self, obj: JsonObject) -> None:
        """Run the validating plugins, policies and webhooks. Raises `StatusError` if one denies the write."""
        for plugin in self._steps.validating_plugins:
            await plugin.validate(self._ctx, obj, self._old)
        if dynamic := self._dynamic_if_selected(self._steps.validating, obj):
            view = self._with_raw_metadata(self._with_applied_values(await self._ctx.run(self._endpoint.view, obj)))
            old = self._old and await self._ctx.run(self._endpoint.view, self._old)
            await dynamic.chain.validate(self._attributes(view, old))
        for plugin in self._steps.last_plugins:
            await plugin.validate(self._ctx, obj, self._old)

    async def admit_delete(self, options: DeleteOptions) -> None:
        """Run mutating and validating admission for the deletion of the stored object. Raises `StatusError`."""
        for plugin in self._steps.deletion_plugins:
            await plugin.validate_delete(self._ctx)
        if dynamic := self._dynamic_if_selected((*self._steps.mutating, *self._steps.validating), None):
            attributes = self._attributes(None, self._old and await self._ctx.run(self._endpoint.view, self._old))
            attributes.options = {"kind": "DeleteOptions", "apiVersion": "meta.k8s.io/v1", **options.fields}
            await dynamic.chain.mutate(attributes, None)
            await dynamic.chain.validate(attributes)

    def _dynamic_if_selected(self, candidates: Sequence[Candidate], new: JsonObject | None) -> Admission | None:
        """Return the object that runs admission webhooks and policies, or None if none of them applies to this write.

        The result is None if the labels of the object and its namespace match none of the ``candidates``, which hold
        the label selectors of the webhooks and policies for this resource.
        """
        if not candidates or self._dynamic is None:
            return None
        if self._endpoint.has_own_kind or self._raw_metadata:
            return self._dynamic  # Admission sees other labels than these objects have.
        namespace = self._ctx.request.namespace if self._ctx.info.namespaced else ""
        return self._dynamic if any_selects(candidates, self._dynamic.namespaces, namespace, new, self._old) else None

    def _attributes(self, obj: JsonObject | None, old: JsonObject | None) -> Attributes:
        request, info = self._ctx.request, self._ctx.info
        namespace = request.namespace if info.namespaced else ""
        if not self._name and obj is not None:
            self._name = obj["metadata"].get("name") or ""
        return Attributes(
            _EndpointTarget(self._endpoint),
            operation=self._operation,
            name=self._name,
            namespace=self._name if (info.group, info.plural) == ("", "namespaces") else namespace,
            subresource=self._endpoint.subresource,
            obj=obj,
            old=old,
            options=_write_options(self._operation, request),
            dry_run=self._ctx.options.dry_run,
            user=request.user,
            warnings=request.warnings,
            annotations=request.annotations,
        )

    def _decode_mutated(self, mutated: JsonObject, original: JsonObject) -> JsonObject:
        """Decode the object that mutating webhooks and policies returned, and check or repair its metadata.

        A changed namespace is rejected and duplicate ownerReferences are removed. Invalid managedFields are replaced
        with those of ``original``, the object before the mutation.
        """
        request, endpoint = self._ctx.request, self._endpoint
        raw = mutated.get("metadata", {})
        if self._old is None and type(raw) is not dict:
            raise internal_error("system metadata was not initialized")
        if self._ctx.applied is not None:
            self._ctx.applied.discard_changed(mutated)
        view = endpoint.codec.from_external(mutated)
        meta = view["metadata"] = dict(metadata.metadata_of(view))
        if not endpoint.subresource and type(raw) is dict:
            self._raw_metadata = {
                name: (value, meta.get(name)) for name, value in raw.items() if meta.get(name, _ABSENT) != value
            }
        if not endpoint.has_own_kind:
            metadata.ensure_namespace(meta, self._ctx.info, request.namespace)
        _revert_invalid_managed_fields(view, original["metadata"].get("managedFields"), request.warnings)
        metadata.dedupe_owner_references(meta, request.warnings, after_admission=True)
        return view

    def _with_applied_values(self, view: JsonObject) -> JsonObject:
        """Return ``view`` with the empty values of a server-side apply, such as ``labels: {}``, put back."""
        return view if self._ctx.applied is None else self._ctx.applied.restore(view)

    def _with_raw_metadata(self, view: JsonObject) -> JsonObject:
        """Return a copy of the object ``view`` with any malformed metadata that mutating admission set put back.

        crdkit has already dropped such values, for example ``labels: 5``. kube-apiserver drops them later, so its
        validating webhooks and policies see them, and ours must too.
        """
        meta = view["metadata"]
        raw = {name: value for name, (value, decoded) in self._raw_metadata.items() if meta.get(name) == decoded}
        return {**view, "metadata": meta | raw}


class _EndpointTarget(AdmittedResource):
    """Tells admission webhooks and policies which resource is being written, and converts between its API versions."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self.becomes_unstructured = endpoint.has_own_kind and not endpoint.resource.info.typed

    @cached_property
    @override
    def requested(self) -> EquivalentResource:
        return self._in_version(self._endpoint.resource.info.api_version)

    @cached_property
    @override
    def equivalents(self) -> Sequence[EquivalentResource]:
        return [self._in_version(name) for name in self._endpoint.resource.served_versions(self._endpoint.subresource)]

    def _in_version(self, api_version: str) -> EquivalentResource:
        endpoint = self._endpoint
        group, _, version = api_version.rpartition("/")
        resource = GroupVersionResource(group, version, endpoint.resource.info.plural)
        if endpoint.has_own_kind:
            group, _, version = endpoint.codec.api_version.rpartition("/")
        return EquivalentResource(resource, GroupVersionKind(group, version, endpoint.codec.kind))

    def _codec(self, api_version: str) -> Codec:
        return self._endpoint.resource.codec_for_version(api_version) or self._endpoint.codec

    @override
    async def convert(self, obj: JsonObject, kind: GroupVersionKind) -> JsonObject:
        return await self._endpoint.resource.convert(obj, kind.api_version)

    @override
    async def to_request_version(self, obj: JsonObject) -> JsonObject:
        codec = self._endpoint.codec
        if self._endpoint.has_own_kind:
            return codec.convert_mutated(obj)
        return obj if obj.get("apiVersion") == codec.api_version else await self.convert(obj, self.requested.kind)

    @override
    def apply_defaults(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        try:
            return self._codec(type_of(obj)[1]).default_mutated(obj, converted=converted)
        except ObjectDecodeError as error:
            raise internal_error(str(error)) from error

    @override
    def merge_type(self, kind: GroupVersionKind) -> Type | None:
        return self._codec(kind.api_version).merge_type(kind.api_version)


def _revert_invalid_managed_fields(obj: JsonObject, original: Json, warnings: list[str]) -> None:
    mutated = obj["metadata"].get("managedFields")
    if mutated is None or mutated == original:
        return
    try:
        entries.decode(mutated)
    except InvalidManagedFields as error:
        warnings.append(
            ".metadata.managedFields was in an invalid state after admission; this could be caused by an outdated "
            f"mutating admission controller; please fix your requests: {error}"
        )
        metadata.set_managed_fields(obj, original)


def _write_options(operation: str, request: Request) -> JsonObject:
    """Return the CreateOptions or UpdateOptions for the ``options`` field of an AdmissionRequest.

    Admission has no patch operation, so a patch gets the options of the create or update that it results in.
    """
    options = {
        "kind": f"{operation.capitalize()}Options",
        "apiVersion": "meta.k8s.io/v1",
        "dryRun": list(request.query.all("dryRun")),
        "fieldManager": request.query.first("fieldManager"),
        "fieldValidation": request.query.first("fieldValidation"),
    }
    return {name: value for name, value in options.items() if value}
