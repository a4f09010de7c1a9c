"""The /token subresource of ServiceAccounts."""

from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, SPEC
from crdkit.apimachinery.meta.status import GroupResource, bad_request, conflict, internal_error, invalid, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.kinds import SERVICE_ACCOUNT, BuiltinKind
from crdkit.apiserver.auth.service_accounts.tokens import BINDABLE_KINDS, ServiceAccountTokens
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.resources.builtin.checks import TOKEN_LIFETIME
from crdkit.apiserver.resources.builtin.rules import Scope

_TOKEN_REQUEST: Final = GroupResource("authentication.k8s.io", "TokenRequest")
_DEFAULT_SECONDS: Final = 3600
_MOUNTED_SECONDS: Final = 3607
"""The lifetime by which kube-apiserver recognizes the token that admission mounts in every pod."""


async def create_token(store: Store, _resource: Resource, ctx: WriteContext, obj: JsonObject) -> JsonObject:
    """Return a TokenRequest with a new token in its status. Raises `StatusError`."""
    authenticator = store.cluster.access_control.authenticator
    tokens, spec = authenticator.service_accounts, obj["spec"]
    if tokens is None:
        raise internal_error("this server has no ServiceAccount token issuer")
    if obj["metadata"].setdefault("name", ctx.request.name) != ctx.request.name:
        error = errors.invalid(
            METADATA / "name", obj["metadata"]["name"], "must match the service account name if specified"
        )
        raise invalid(_TOKEN_REQUEST, ctx.request.name, [error], store.kube)
    account = _get(tokens, SERVICE_ACCOUNT, ctx.request.namespace, ctx.request.name)["metadata"]
    _complete_metadata(obj["metadata"], account, store.kube)
    spec["audiences"] = spec.get("audiences") or list(authenticator.audiences)
    spec["expirationSeconds"] = _lifetime(spec.get("expirationSeconds"), store.kube)
    bound = {} if spec.get("boundObjectRef") is None else _bound_objects(tokens, spec["boundObjectRef"], account)
    options = store.cluster.options
    if 0 < (limit := int(options["service_account_max_token_expiration"] or 0)) < spec["expirationSeconds"]:
        shortened = f"requested expiration of {spec['expirationSeconds']} seconds shortened to {limit} seconds"
        ctx.request.warnings.append(shortened)
        spec["expirationSeconds"] = limit
    is_mounted = "Pod" in bound and spec["expirationSeconds"] == _MOUNTED_SECONDS
    extended = (
        is_mounted
        and options["service_account_extend_token_expiration"]
        and set(spec["audiences"]) <= set(authenticator.audiences)
    )
    obj["status"] = await tokens.issue(account, bound, spec["audiences"], spec["expirationSeconds"], extended=extended)
    return await ctx.run(normalize, "authentication.v1.TokenRequest", obj, kube=store.kube)


def _complete_metadata(metadata: JsonObject, account: JsonObject, kube: KubeVersion) -> None:
    metadata["creationTimestamp"] = time.now()
    if kube.has(Feature.TOKEN_REQUEST_UID) and metadata.setdefault("uid", account["uid"]) != account["uid"]:
        detail = (
            f"the UID in the token request ({metadata['uid']}) does not match the UID of the service account "
            f"({account['uid']})"
        )
        raise conflict(_TOKEN_REQUEST, account["name"], detail)


def _lifetime(seconds: int | None, kube: KubeVersion) -> int:
    if seconds is None:
        return _DEFAULT_SECONDS
    if field_errors := list(TOKEN_LIFETIME(seconds, SPEC / "expirationSeconds", Scope(kube))):
        raise invalid(_TOKEN_REQUEST, "", field_errors, kube)
    return seconds


def _bound_objects(tokens: ServiceAccountTokens, reference: JsonObject, account: JsonObject) -> dict[str, JsonObject]:
    """Look up the Pod, Secret or Node to which a TokenRequest's ``boundObjectRef`` ties the token.

    Return its metadata keyed by kind, as in ``{"Pod": ..., "Node": ...}``: a scheduled pod's node is included.
    ``account`` is the ServiceAccount's metadata. Raises `StatusError` if the reference is invalid.
    """
    group, _, version = reference.get("apiVersion", "").rpartition("/")
    kind, name = reference.get("kind", ""), reference.get("name", "")
    if group or kind not in BINDABLE_KINDS:
        raise bad_request(f"cannot bind token to object of type {group}/{version}, Kind={kind}")
    obj = _get(tokens, BINDABLE_KINDS[kind], account["namespace"], name)
    bound = {kind: obj["metadata"]}
    if kind == "Pod":
        if obj["spec"].get("serviceAccountName") != account["name"]:
            raise bad_request(
                f"cannot bind token for serviceaccount {fmt.quote(account['name'])} to pod running with different "
                "serviceaccount name."
            )
        if node_name := obj["spec"].get("nodeName"):
            node = tokens.find(BINDABLE_KINDS["Node"], "", node_name)
            bound["Node"] = node["metadata"] if node else {"name": node_name}
    if reference.get("uid") not in (None, obj["metadata"]["uid"]):
        detail = (
            f"the UID in the bound object reference ({reference['uid']}) does not match the UID in record. "
            "The object might have been deleted and then recreated"
        )
        raise conflict(GroupResource("", kind), name, detail)
    return bound


def _get(tokens: ServiceAccountTokens, kind: BuiltinKind, namespace: str, name: str) -> JsonObject:
    obj = tokens.find(kind, namespace, name)
    if obj is None:
        raise not_found(GroupResource("", kind.plural), name)
    return obj
