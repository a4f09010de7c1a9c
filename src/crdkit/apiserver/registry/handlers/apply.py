"""Handles server-side apply: parses the applied configuration, merges it into the stored object and sets defaults.

See https://kubernetes.io/docs/reference/using-api/server-side-apply/.
"""

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import bad_request, conflict, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.managedfields.manager import without_managed_fields
from crdkit.apiserver.registry import field_management, metadata
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.applied_values import NO_APPLIED_VALUES, AppliedValues
from crdkit.apiserver.registry.encoding.codec import Codec, ObjectDecodeError, apply_field_validation
from crdkit.apiserver.registry.options import IGNORE
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.strategy import equal_except


async def build_applied(ctx: WriteContext, endpoint: Endpoint, old: JsonObject | None) -> JsonObject:
    """Merge the body of a server-side apply into the stored object ``old``, set defaults and return the result.

    ``old`` is None if the object does not exist yet. Raises `StatusError`, for example on a field conflict.
    """
    request = ctx.request
    config, duplicates = await ctx.run(_parse_configuration, ctx)
    live = old and await ctx.run(endpoint.view_for_update, old)
    view = await field_management.apply_configuration(ctx, endpoint, config, live)
    try:
        view, ctx.applied = await ctx.run(_decode, endpoint.codec, request, view, live)
    except ObjectDecodeError as error:
        description = endpoint.codec.field_manager.describe(config)
        raise unknown(
            f"failed to convert new object ({description}) to proper version: "
            f"unable to convert unstructured object to {description.partition('; ')[2]}: {error.converter_message}"
        ) from error
    if apply_field_validation(duplicates, request, ctx.options):
        raise bad_request(f"error strict decoding {_body_noun(ctx)}: error converting YAML to JSON: {duplicates[0]}")
    meta = metadata.metadata_of(view)
    if old is None and (uid := meta.get("uid")):
        message = f"uid mismatch: the provided object specified uid {uid}, and no existing object was found"
        raise conflict(ctx.info.group_resource, request.name, message)
    metadata.ensure_matches_url(meta, ctx.info, request)
    return view


def _parse_configuration(ctx: WriteContext) -> tuple[JsonObject, list[str]]:
    try:
        config, duplicates = bodies.parse_value(ctx.request, strict=ctx.options.field_validation != IGNORE)
    except bodies.BodyError as error:
        # The first check of the syntax takes a body that starts with a brace for JSON, and lets it pass.
        if ctx.info.kube.has(Feature.PATCH_SYNTAX_CHECKED_FIRST) and not ctx.request.body.lstrip().startswith(b"{"):
            raise bad_request(f"error encoding patch: {error}") from error
        raise bad_request(f"error decoding {_body_noun(ctx)}: error converting YAML to JSON: {error}") from error
    if config is not None and type(config) is not dict:
        raise bad_request(
            f"error decoding {_body_noun(ctx)}: error unmarshaling JSON: "
            f"while decoding JSON: {bodies.not_a_map(config)}"
        )
    return config or {}, duplicates


def _body_noun(ctx: WriteContext) -> str:
    return "patch" if ctx.info.kube.has(Feature.PATCH_SYNTAX_CHECKED_FIRST) else "YAML"


def _decode(
    codec: Codec, request: Request, merged: JsonObject, live: JsonObject | None
) -> tuple[JsonObject, AppliedValues]:
    """Decode and default ``merged``, the result of a server-side apply to the stored object ``live``.

    Returns the object and the empty values that decoding dropped, such as ``labels: {}``, so that they can be put
    back for storage. As in kube-apiserver, an apply that changed only managedFields is not decoded or defaulted.
    """
    if live is None:
        return merged, codec.decode_applied(merged, request)
    content = without_managed_fields(merged)
    if equal_except(content["metadata"], live["metadata"], "managedFields") and equal_except(content, live, "metadata"):
        # The strategies and admission plugins of built-in kinds modify nested values in place.
        content, applied = deep_copy(content) if codec.type_name else content, NO_APPLIED_VALUES
    else:
        content = deep_copy(content)  # Defaulting must not modify the old object.
        applied = codec.decode_applied(content, request)
    metadata.set_managed_fields(content, merged["metadata"].get("managedFields"))
    return content, applied
