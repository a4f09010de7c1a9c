"""Reads and writes the objects of a test server as its administrator."""

import builtins
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any, Final, Literal, TypedDict, override
from urllib.parse import urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.garbage import paused_garbage_collection
from crdkit.apimachinery.meta.status import failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.endpoints.messages import JSON
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from crdkit.apiserver.test_hooks.matching import RequestMatcher
from crdkit.apiserver.trace.entries import Subject, Wait
from crdkit.checkers.public import Document, kubectl_apply
from crdkit.testing import kinds, manifests, waiting
from crdkit.testing.backend import Backend, CallBack, Response
from crdkit.testing.errors import Rejected, WaitTimeout
from crdkit.testing.installation.installer import Installer
from crdkit.testing.kinds import RESTMapping
from crdkit.testing.manifests import Manifest

# pytest then points at the test's own line, and does not print these methods' arguments, which can be a Secret.
__tracebackhide__ = True

DEFAULT_TIMEOUT: Final = 10.0
_APPLY_ATTEMPTS: Final = 20
_PATCH_TYPES: Final = {"merge": MERGE_PATCH, "json": JSON_PATCH, "strategic": STRATEGIC_PATCH, "apply": APPLY_PATCH}


class Match(TypedDict, total=False):
    """The keyword arguments that select requests, for injecting faults or searching the recorded requests.

    A request must match all that are given. ``verb`` is ``get``, ``list``, ``watch``, ``create``, ``update``,
    ``patch``, ``delete`` or ``deletecollection``, or ``write`` for any of the last five. ``kind`` is any name that
    kubectl accepts. ``subresource=""`` excludes subresources. ``user`` is a user name, such as
    ``system:serviceaccount:default:operator``.
    """

    verb: str
    kind: str
    subresource: str
    namespace: str
    name: str
    user: str


class Client:
    """The methods of `crdkit.testing.Server` that read, write and wait for objects as an administrator."""

    _backend: Backend
    timeout: float
    """The number of seconds that the wait methods wait by default."""

    def request(self, method: str, path: str, body: Any = None, *, content_type: str | None = None) -> Response:
        """Send any API request as the administrator, and return its HTTP status ``code`` and decoded ``body``.

        Unlike the other methods, this does not raise for an error response. ``path`` may include a query, as in
        ``/api/v1/pods?limit=1``. The request's ``body`` is bytes or a value to encode as JSON. Without
        ``content_type``, a PATCH is a JSON Patch if its body is a list, and otherwise a merge patch. Raises
        `ValueError` for a watch.
        """
        if content_type is None:
            content_type = _PATCH_TYPES["json" if isinstance(body, list) else "merge"] if method == "PATCH" else JSON
        content = body if isinstance(body, bytes) else b"" if body is None else json.encode(body)
        return self._backend.run(self._backend.request(method, path, content, content_type))

    def apply(
        self,
        manifest: Manifest,
        *,
        namespace: str = "default",
        strict: bool = True,
        options: Mapping[str, Any] | None = None,
    ) -> builtins.list[JsonObject]:
        """Create or update objects like ``kubectl apply``, and return them as stored, in the order applied.

        ``manifest`` is a dictionary, YAML or JSON text, the path of a file or directory tree, a glob pattern, or an
        iterable of these. The objects are installed in the order of ``crdkit run``, with the hooks of charts. CRDs are
        established on return. An update keeps the fields that others have set. ``namespace`` is for objects without
        one, and ``strict`` rejects unknown and duplicate fields. With ``exec``, custom resources and objects that
        follow their webhook wait until the programs of this and earlier calls are ready, or raise `NotReady`.

        Kustomizations and Helm charts are rendered, with the top-level options of ``.crdkit.yaml``. ``options``
        overrides those, as in ``{"helm-values": ["test.yaml"]}``.

        Raises `ManifestError` for unreadable input, before anything is applied. Raises `Rejected` at the first
        object that the server rejects or hook that fails; earlier objects stay applied.
        """
        backend = self._backend
        reading = partial(manifests.read_options, backend.settings.kube, options or {})
        with paused_garbage_collection():
            objects = manifests.read(manifest, reading, strict=strict)
        if namespace != "default":
            objects = [manifests.in_namespace(document, namespace) for document in objects]

        async def install(call_back: CallBack) -> builtins.list[JsonObject]:
            installer = _Installer(self, backend, call_back, strict=strict)
            return (await installer.install(installer.steps(objects, has_webhook_servers=True))).stored

        try:
            return backend.run_with_callbacks(install)
        except Rejected as error:
            raise error.with_traceback(None) from None

    @paused_garbage_collection()
    def _apply_all(self, objects: Sequence[Document], *, strict: bool) -> builtins.list[JsonObject]:
        applied = []
        for document in objects:
            obj = document.value
            try:
                result = self._apply(obj, obj["metadata"].get("namespace") or "default", _field_validation(strict))
                is_crd = obj["apiVersion"] == CUSTOM_RESOURCE_DEFINITION.api_version
                applied.append(self._established_crd(obj["metadata"]["name"]) if is_crd else result)
            except Rejected as error:
                if not document.file.startswith("<"):
                    error.add_note(f"while applying {document.file}:{document.source.first_line}")
                raise
        return applied

    def get(self, kind: str, name: str, *, namespace: str = "default", subresource: str = "") -> JsonObject:
        """Return an object, or a ``subresource`` of it such as ``scale``, as a dictionary.

        ``kind`` is any name that kubectl accepts, such as ``Deployment`` or ``deploy``. Raises `Rejected` with code
        404 if the object does not exist.
        """
        return self._checked(self.request("GET", self._object_path(kind, namespace, name, subresource)))

    def list(
        self, kind: str, *, namespace: str | None = "default", labels: str | Mapping[str, str] = "", fields: str = ""
    ) -> builtins.list[JsonObject]:
        """Return the objects of a kind in a namespace, or in all namespaces if ``namespace`` is None.

        ``labels`` is a label selector such as ``tier in (web,api)``, or a dictionary of required labels. ``fields``
        is a field selector such as ``status.phase=Running``. Raises `Rejected` for an unknown kind or an invalid
        selector.
        """
        mapping = self._resolve(kind)
        selector = labels if isinstance(labels, str) else ",".join(f"{key}={value}" for key, value in labels.items())
        query = urlencode({"labelSelector": selector, "fieldSelector": fields})
        items = self._checked(self.request("GET", f"{mapping.path(namespace)}?{query}"))["items"]
        return [{"apiVersion": mapping.api_version, "kind": mapping.resource.kind, **item} for item in items]

    def patch(
        self,
        kind: str,
        name: str,
        patch: JsonObject | Sequence[JsonObject],
        *,
        namespace: str = "default",
        subresource: str = "",
        patch_type: Literal["merge", "json", "strategic", "apply"] | None = None,
        strict: bool = True,
    ) -> JsonObject:
        """Patch an object, or a ``subresource`` of it such as ``status``, and return the result.

        By default, a dictionary is a merge patch and a list is a JSON Patch. ``patch_type`` can also select a
        strategic merge patch or server-side apply. The field manager is ``crdkit-patch``, and ``strict`` rejects
        unknown fields. Raises `Rejected` if the server rejects the patch.
        """
        path = self._object_path(kind, namespace, name, subresource) + _field_validation(strict)
        content_type = _PATCH_TYPES[patch_type] if patch_type else None
        return self._checked(
            self.request("PATCH", f"{path}&fieldManager=crdkit-patch", patch, content_type=content_type)
        )

    def delete(
        self,
        kind: str,
        name: str,
        *,
        namespace: str = "default",
        propagation: Literal["Background", "Foreground", "Orphan"] = "Background",
    ) -> None:
        """Delete an object, without waiting for its finalizers; use `wait_for_deletion` for that.

        ``propagation`` says whether the objects that it owns are deleted after it (Background), before it
        (Foreground) or not at all (Orphan). Raises `Rejected`, with code 404 if the object does not exist.
        """
        self._checked(
            self.request("DELETE", f"{self._object_path(kind, namespace, name)}?propagationPolicy={propagation}")
        )

    def wait_for(
        self,
        kind: str,
        name: str,
        condition: waiting.Condition | None = None,
        *,
        namespace: str = "default",
        timeout: float | None = None,
    ) -> JsonObject:
        """Wait until an object exists and meets ``condition``, if one is given, and return the object.

        The condition is a status condition such as ``Ready`` or ``Ready=False``, which does not count if its
        observedGeneration is out of date. It can also be a predicate on the object, where raising `KeyError` or
        `IndexError` counts as false.

        Raises `WaitTimeout`, showing the object and its Events, after ``timeout`` seconds (by default the server's).
        The kind's CRD may be installed during that time, as for the other wait methods.
        """
        timeout = self._wait_for_kind(kind, timeout)
        path = self._object_path(kind, namespace, name)
        with self._recorded_wait(self._subject(kind, namespace or "default", name), waiting.goal(condition), "get"):
            for _ in waiting.attempts(timeout):
                reason: str | None = "it does not exist"
                if (obj := self._find(path)) is not None and (reason := waiting.unmet_reason(condition, obj)) is None:
                    return obj
            if obj is None:
                self.request("GET", path)  # The trace then has the 404.
            raise WaitTimeout(f"timed out waiting for {kind} {name}: {reason}\n{self._describe(obj, name)}")

    def wait_for_deletion(
        self, kind: str, name: str, *, namespace: str = "default", timeout: float | None = None
    ) -> None:
        """Wait until an object no longer exists.

        Raises `WaitTimeout`, showing the object and its Events, after ``timeout`` seconds. The default is the test
        server's ``timeout`` attribute. Raises `AssertionError` at once if the object has not existed since the last
        reset, since a misspelled name would otherwise always pass.
        """
        timeout = self._wait_for_kind(kind, timeout)
        path = self._object_path(kind, namespace, name)
        if not self._backend.call(self._may_have_existed, self._resolve(kind), namespace or "default", name):
            self.request("GET", path)  # The summary then has this object as the one that was read last.
            raise AssertionError(f"cannot wait for the deletion of {kind} {name}: it has never existed")
        with self._recorded_wait(self._subject(kind, namespace or "default", name), "for its deletion", "get"):
            for _ in waiting.attempts(timeout):
                if (obj := self._find(path)) is None:
                    return
            raise WaitTimeout(f"timed out waiting for the deletion of {kind} {name}\n{self._describe(obj, name)}")

    def _wait_for_kind(self, kind: str | None, timeout: float | None) -> float:
        """Wait until the server has a kind, if one is given, and return what is left of a timeout or the default.

        An operator can install its own CRDs when it starts. Raises `WaitTimeout`.
        """
        seconds = self.timeout if timeout is None else timeout
        start = time.time()
        deadline = time.monotonic() + seconds
        for _ in waiting.attempts(seconds):
            if kind is None or self._backend.call(kinds.is_known, self._backend.server.registry, kind):
                return max(deadline - time.monotonic(), 0)
        self._record(Wait(Subject("", "", ""), f"for the kind {kind} to be served", start, has_failed=True))
        raise WaitTimeout(
            f'timed out waiting for the kind {kind}: the server doesn\'t have a resource type "{kind}". '
            "It is misspelled, or its CRD has not been installed."
        )

    def _subject(self, kind: str, namespace: str, name: str) -> Subject:
        """Return the names under which the trace has an object, given any name of its kind that kubectl accepts."""
        mapping = self._resolve(kind)
        resource = mapping.resource
        return Subject(resource.kind, namespace if resource.namespaced else "", name, mapping.group, resource.plural)

    @contextmanager
    def _recorded_wait(self, subject: Subject, goal: str, verb: str = "") -> Iterator[None]:
        """Add a ``with`` block to the trace as a wait. Any exception is a failure, also that of pytest-timeout."""
        wait = Wait(subject, goal, time.time(), has_failed=True, verb=verb)
        try:
            yield
            wait.has_failed = False
        finally:
            self._record(wait)

    def _record(self, wait: Wait) -> None:
        self._backend.call_soon(partial(self._backend.trace.add, wait))

    def _may_have_existed(self, mapping: RESTMapping, namespace: str, name: str) -> bool:
        registry = self._backend.server.registry
        resource = registry.find(mapping.group, mapping.version, mapping.resource.plural)
        if resource is None:  # An extension API server has the objects.
            return True
        key = resource.info.key(namespace, name)
        return not registry.cache.missing([key]) or self._backend.trace.may_have_deleted(key)

    def _resolve(self, kind: str) -> RESTMapping:
        """Look up a name that kubectl accepts, such as ``deploy``, and return its API group, version and resource.

        Raises `Rejected` if the name is unknown or ambiguous.
        """
        try:
            return self._backend.call(kinds.by_name, self._backend.server.registry, kind)
        except Rejected as error:
            raise error.with_traceback(None) from None

    def _matcher(self, match: Match) -> RequestMatcher:
        criteria: dict[str, Any] = dict(match)
        if "kind" in criteria:
            mapping = self._resolve(criteria.pop("kind"))
            criteria |= {"group": mapping.group, "resource": mapping.resource.plural}
        return RequestMatcher(**criteria)

    def _object_path(self, kind: str, namespace: str, name: str, subresource: str = "") -> str:
        if not name:  # The path would be that of the whole collection.
            raise ValueError("name must not be empty")
        return self._resolve(kind).path(namespace or "default", name, subresource)

    def _poll(self, path: str) -> Response:
        """Send a read that the test has not asked for itself, and that the trace therefore leaves out."""
        return self._backend.run(self._backend.request("GET", path, b"", JSON, is_poll=True))

    def _find(self, path: str) -> JsonObject | None:
        response = self._poll(path)
        return None if response.code == 404 else self._checked(response)

    def _checked(self, response: Response) -> JsonObject:
        if response.code >= 300:
            is_status = isinstance(response.body, dict)
            status = response.body if is_status else failure(response.code, "", response.body.strip())
            raise Rejected(status)
        body: JsonObject = response.body
        return body

    def _describe(self, obj: JsonObject | None, name: str) -> str:
        """Format the object that a test waited for, and related Events, for the message of a `WaitTimeout`.

        For the name ``web``, these are the Events about ``web``, its owners, and objects named like ``web-abc12``.
        """
        owners = [owner["uid"] for owner in obj["metadata"].get("ownerReferences", ())] if obj else []
        listed = self._find("/api/v1/events") or {}
        events = [
            event
            for event in listed.get("items", ())
            if f"{event['involvedObject'].get('name')}-".startswith(f"{name}-")
            or event["involvedObject"].get("uid") in owners
        ]
        return waiting.describe(obj, events)

    def _apply(self, obj: JsonObject, namespace: str, query: str) -> JsonObject:
        backend, name = self._backend, obj["metadata"].get("name")
        mapping = backend.call(kinds.by_kind, backend.server.registry, obj["apiVersion"], obj["kind"])
        encoded = json.encode(obj)
        for _ in range(_APPLY_ATTEMPTS):
            if name and (live := self._find(mapping.path(namespace, name))):
                applied = backend.last_applied.get(live["metadata"]["uid"])
                previous = json.decode(applied) if applied else kubectl_apply.recorded(live) or {}
                merged = kubectl_apply.updated(live, previous, obj, backend.settings.kube)
                response = self.request("PUT", mapping.path(namespace, name) + query, merged)
            else:
                body = kubectl_apply.created(obj) if b'":null' in encoded else encoded  # Copying a large CRD is slow.
                response = self.request("POST", mapping.path(namespace) + query, body)
            if response.code != 409:
                break
        result = self._checked(response)
        backend.last_applied[result["metadata"].get("uid", "")] = encoded
        return result

    def _established_crd(self, name: str) -> JsonObject:
        """Return a CRD that was just written. Raises `Rejected` if NamesAccepted or Established is not True.

        No polling is needed, because writing a CRD waits for its status to be updated.
        """
        crd = self._checked(self._poll(self._object_path(CUSTOM_RESOURCE_DEFINITION.plural, "", name)))
        for condition in crd["status"].get("conditions") or ():
            if condition["type"] in ("NamesAccepted", "Established") and condition["status"] != "True":
                raise Rejected(failure(409, condition["reason"], f"CRD {name}: {condition['message']}"))
        return crd


def _field_validation(strict: bool) -> str:
    return f"?fieldValidation={'Strict' if strict else 'Ignore'}"


class _Installer(Installer):
    """Sends objects through a client in the caller's thread, and raises `Rejected` at the first that fails."""

    def __init__(self, client: Client, backend: Backend, call_back: CallBack, *, strict: bool) -> None:
        super().__init__(backend.server.registry, backend.simulation)
        self._apply_all = partial(client._apply_all, strict=strict)  # noqa: SLF001 (the same module)
        self._call_back = call_back

    @override
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        stored: list[JsonObject] = await self._call_back(partial(self._apply_all, documents))
        return stored
