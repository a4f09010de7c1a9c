"""Runs admission for the CONNECT operation: the attach, exec, portforward and proxy subresources.

Webhooks and policies get the options of the request, such as a PodExecOptions, as its object.
"""

from collections.abc import Iterator, Sequence
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.status import bad_request, internal_error
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.admission import Admission
from crdkit.apiserver.admission.attributes import (
    CONNECT,
    AdmittedResource,
    Attributes,
    EquivalentResource,
    GroupVersionKind,
    GroupVersionResource,
)
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.registry.request import Query, Request

_KINDS: Final = {
    "pods/attach": "PodAttachOptions",
    "pods/exec": "PodExecOptions",
    "pods/portforward": "PodPortForwardOptions",
    "pods/proxy": "PodProxyOptions",
    "services/proxy": "ServiceProxyOptions",
    "nodes/proxy": "NodeProxyOptions",
}
_STREAMS: Final = ("stdin", "stdout", "stderr", "tty")


async def admit_connection(admission: Admission | None, request: Request) -> None:
    """Raise `StatusError` if the options of a connection are invalid, or if a webhook or policy denies it."""
    if "dryRun" in request.query:
        raise bad_request("dryRun is not supported")
    target = _OptionsTarget(request)
    options = {"kind": target.requested.kind.kind, "apiVersion": "v1", **_options(request)}
    if admission is None:
        return
    prefilters = (admission.mutating_prefilter, admission.validating_prefilter)
    if not any(prefilter.candidates(target, CONNECT, request.subresource) for prefilter in prefilters):
        return
    attributes = Attributes(
        target,
        operation=CONNECT,
        name=request.name,
        namespace=request.namespace,
        subresource=request.subresource,
        obj=options,
        old=None,
        options=None,
        dry_run=False,
        user=request.user,
        warnings=request.warnings,
        annotations=request.annotations,
    )
    await admission.chain.mutate(attributes, None)
    if attributes.obj != options:
        raise internal_error("crdkit cannot apply the changes that admission has made to the options of a connection")
    await admission.chain.validate(attributes)


def _options(request: Request) -> JsonObject:
    """Return the fields of the options for a request, without those that are omitted when empty."""
    query = request.query
    if request.subresource == "proxy":
        segments = request.path.split("/")[8 if request.namespace else 6 :]
        return {"path": "/" + "/".join(segments)} if segments else {}
    if request.subresource == "portforward":
        ports = list(_ports(query))
        return {"ports": ports} if ports else {}
    options: JsonObject = {name: True for name in _STREAMS if flag(query, name)}
    if container := query.first("container"):
        options["container"] = container
    if request.subresource == "exec":
        options["command"] = list(query.all("command")) or None
    return options


def _ports(query: Query) -> Iterator[int]:
    for value in query.all("ports"):
        for port in value.split(","):
            problem = f"cannot convert to []int32: strconv.ParseUint: parsing {fmt.quote(port)}"
            if not (port.isascii() and port.isdecimal()):
                raise bad_request(f"{problem}: invalid syntax")
            digits = port.lstrip("0") or "0"
            if len(digits) > 5 or int(digits) >= 2**16:
                raise bad_request(f"{problem}: value out of range")
            yield int(digits)


class _OptionsTarget(AdmittedResource):
    """Describes the options of a connection to admission. They have one API version, and no defaults."""

    becomes_unstructured = False

    def __init__(self, request: Request) -> None:
        self._request = request

    @property
    @override
    def requested(self) -> EquivalentResource:
        kind = _KINDS[f"{self._request.resource}/{self._request.subresource}"]
        return EquivalentResource(
            GroupVersionResource("", "v1", self._request.resource), GroupVersionKind("", "v1", kind)
        )

    @property
    @override
    def equivalents(self) -> Sequence[EquivalentResource]:
        return [self.requested]

    @override
    async def convert(self, obj: JsonObject, kind: GroupVersionKind) -> JsonObject:
        return obj

    @override
    async def to_request_version(self, obj: JsonObject) -> JsonObject:
        return obj

    @override
    def apply_defaults(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        return obj

    @override
    def merge_type(self, kind: GroupVersionKind) -> None:
        return None
