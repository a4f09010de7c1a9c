"""Builds a test webhook's response from the operations in its URL path.

    ${WEBHOOK}/convert/to/v1/meta/uid/other
    ${WEBHOOK}/admit/op/UPDATE/warn/careful/set/spec.size/3
    ${WEBHOOK}/review

The first segment selects `Conversion` or `Admission`, which start with a successful response, or `AuthReview`. The
operations then modify it from left to right. Operation NAME is the method ``do_NAME``, and takes one segment for each
parameter. An operation that is a condition skips all remaining ones unless it holds. A server has only one URL for its
TokenReviews or SubjectAccessReviews, so a token or a user such as ``hook/set/allowed/true`` adds operations too.

In an argument, ``~1`` stands for "/", ``~0`` for "~", and "-" for an omitted or empty value. A ``path`` is dotted,
and a ``value`` is parsed as JSON if possible. The path ``call`` has the credentials, URL and count of the HTTP request.
"""

import base64
import copy
import inspect
import json
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any
from urllib.parse import unquote

from scripts.compat.case_files import value_at

OMITTED = "-"


def build_response(url_path: str, review: dict[str, Any], call: dict[str, Any] | None = None) -> WebhookResponse:
    """Return the response to a review that was sent to a URL path. ``call`` describes the HTTP request."""
    subject = value_at(review, "spec.token") or value_at(review, "spec.user") or ""
    added = subject.removeprefix("hook") if subject.startswith("hook/") else ""
    escaped = filter(None, (url_path.partition("?")[0] + added).split("/"))
    # Since 1.38, kube-apiserver escapes the path twice.
    segments = (unquote(unquote(segment)).replace("~1", "/").replace("~0", "~") for segment in escaped)
    response = {"convert": Conversion, "admit": Admission, "review": AuthReview}[next(segments)](review)
    response.call = call
    with suppress(_ConditionNotMet):
        for name in segments:
            operation = getattr(response, f"do_{name}")
            operation(*[next(segments) for _ in inspect.signature(operation).parameters])
    return response


class _ConditionNotMet(Exception):
    """The remaining operations do not apply to this request."""


def _require(condition: object) -> None:
    if not condition:
        raise _ConditionNotMet


def _parse(argument: str) -> Any:
    try:
        return json.loads(argument)
    except ValueError:
        return argument


def _string(argument: str) -> str:
    return "" if argument == OMITTED else argument


def _set_or_omit(obj: dict[str, Any], key: str, value: Any) -> None:
    if value == OMITTED:
        obj.pop(key, None)
    else:
        obj[key] = value


def _without_managed_fields(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _without_managed_fields(item) for key, item in value.items() if key != "managedFields"}
    return [_without_managed_fields(item) for item in value] if isinstance(value, list) else value


class WebhookResponse:
    """An HTTP response, with the operations that all types of webhook have."""

    def __init__(self, received: dict[str, Any]) -> None:
        self.received = received
        self.request = received.get("request") or {}
        self.response = {"uid": self.request.get("uid")}
        self.review = {
            "apiVersion": received.get("apiVersion"),
            "kind": received.get("kind"),
            "response": self.response,
        }
        self.http_status = 200
        self.content_type = "application/json"
        self.raw_body: str | None = None
        self.disconnect = False
        self.call: dict[str, Any] | None = None

    def encode(self) -> bytes:
        """Return the response body."""
        return (json.dumps(self.review, sort_keys=True) if self.raw_body is None else self.raw_body).encode()

    def _received_json(self, path: str) -> str:
        source = {"call": self.call} if path.startswith("call") else self.received
        value = _without_managed_fields(value_at(source, path))
        return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False)

    def do_slow(self, seconds: str) -> None:
        time.sleep(float(seconds))

    def do_http(self, status: str) -> None:
        self.http_status = int(status)

    def do_body(self, body: str) -> None:
        self.raw_body = _string(body)

    def do_type(self, content_type: str) -> None:
        self.content_type = content_type

    def do_hangup(self) -> None:
        self.disconnect = True

    def do_uid(self, uid: str) -> None:
        _set_or_omit(self.response, "uid", uid)

    def do_noresponse(self) -> None:
        del self.review["response"]


class AuthReview(WebhookResponse):
    """A TokenReview or SubjectAccessReview response. By default its status is empty."""

    def __init__(self, received: dict[str, Any]) -> None:
        super().__init__(received)
        self.status: dict[str, Any] = {}
        self.review = {"apiVersion": received.get("apiVersion"), "kind": received.get("kind"), "status": self.status}

    def do_if(self, path: str, value: str) -> None:
        _require(value_at(self.received, path) == _parse(value))

    def do_set(self, field: str, value: str) -> None:
        self.status[field] = _parse(value)

    def do_user(self, name: str) -> None:
        self.status.update(authenticated=True, user={"username": name})

    def do_version(self, version: str) -> None:
        self.review["apiVersion"] = f"{self.review['apiVersion'].partition('/')[0]}/{version}"

    def do_failonce(self, status: str) -> None:
        if self.call["count"] == 1:
            self.do_http(status)

    def do_counted(self) -> None:
        """Authenticate a token only from its second review on, as a user whose name is the number of reviews."""
        if self.call["count"] > 1:
            self.do_user(str(self.call["count"]))

    def do_echo(self, path: str, field: str) -> None:
        """Put a part of the received review into a field of the status."""
        self.status[field] = self._received_json(path)


class Conversion(WebhookResponse):
    """A ConversionReview response. By default it changes only the apiVersion of each object."""

    def __init__(self, received: dict[str, Any]) -> None:
        super().__init__(received)
        desired = self.request.get("desiredAPIVersion", "")
        self.version = desired.rpartition("/")[2]
        self.objects = [copy.deepcopy(obj) | {"apiVersion": desired} for obj in self.request.get("objects") or ()]
        self.selected = self.objects
        self.response.update(result={"status": "Success"}, convertedObjects=self.objects)

    def do_ok(self) -> None:
        """Keep the default response."""

    # Conditions

    def _select(self, predicate: Callable[[dict[str, Any]], bool]) -> None:
        """Restrict the remaining operations to matching objects, and skip them if there are none."""
        self.selected = list(filter(predicate, self.selected))
        _require(self.selected)

    def do_to(self, version: str) -> None:
        _require(self.version == version)

    def do_only(self, name: str) -> None:
        self._select(lambda obj: value_at(obj, "metadata.name") == name)

    def do_when(self, path: str, value: str) -> None:
        self._select(lambda obj: value_at(obj, path) == _parse(value))

    def do_unless(self, field: str) -> None:
        self._select(lambda obj: field not in obj and field not in (obj.get("spec") or {}))

    # Changes to the objects

    def do_hostport(self) -> None:
        """Convert between ``hostPort`` in v1beta1 and ``host`` and ``port`` in other versions."""
        for obj in self.selected:
            fields = obj["spec"] if isinstance(obj.get("spec"), dict) else obj
            if self.version == "v1beta1":
                if "host" in fields or "port" in fields:
                    fields["hostPort"] = f"{fields.pop('host', '')}:{fields.pop('port', '')}"
            elif "hostPort" in fields:
                host, colon, port = str(fields.pop("hostPort")).partition(":")
                if not colon:
                    self.do_fail(f"no colon in hostPort {host!r}")
                    return
                fields.update(host=host, port=port)

    def do_rename(self, name: str, renamed: str, version: str) -> None:
        """Convert a spec field that is called ``renamed`` in ``version`` and ``name`` in the others."""
        old, new = (name, renamed) if self.version == version else (renamed, name)
        for obj in self.selected:
            if old in (spec := obj.get("spec") or {}):
                spec[new] = spec.pop(old)

    def do_set(self, path: str, value: str) -> None:
        *ancestors, field = path.split(".")
        for obj in self.selected:
            parent = obj
            for key in ancestors:
                parent = parent.setdefault(key, {})
            parent[field] = _parse(value)

    def do_del(self, path: str) -> None:
        parent_path, _, field = path.rpartition(".")
        for obj in self.selected:
            if isinstance(parent := value_at(obj, parent_path), dict):
                parent.pop(field, None)

    def do_annotate(self) -> None:
        """Annotate every object with its position in the request and its old and new version."""
        for index, obj in enumerate(self.objects):
            original = (self.request["objects"][index].get("apiVersion") or "").rpartition("/")[2]
            annotations = obj.setdefault("metadata", {}).setdefault("annotations", {})
            annotations["converted"] = f"{index + 1} of {len(self.objects)}, {original} to {self.version}"

    def do_meta(self, key: str, value: str) -> None:
        for obj in self.selected:
            _set_or_omit(obj.setdefault("metadata", {}), key, _parse(value))

    def do_metadata(self, value: str) -> None:
        for obj in self.selected:
            _set_or_omit(obj, "metadata", _parse(value))

    def do_apiversion(self, api_version: str) -> None:
        for obj in self.selected:
            _set_or_omit(obj, "apiVersion", api_version)

    def do_kind(self, kind: str) -> None:
        for obj in self.selected:
            _set_or_omit(obj, "kind", kind)

    def do_scalar(self, value: str) -> None:
        """Replace each selected object with a value."""
        self.response["convertedObjects"] = [_parse(value) if obj in self.selected else obj for obj in self.objects]

    # Changes to the review

    def do_fail(self, message: str) -> None:
        self.response["result"] = {"status": "Failed", "message": message}
        self.response.pop("convertedObjects", None)

    def do_echo(self, path: str) -> None:
        """Fail with a part of the received review as the message."""
        self.do_fail(self._received_json(path))

    def do_result(self, value: str) -> None:
        _set_or_omit(self.response, "result", _parse(value))

    def do_objects(self, value: str) -> None:
        _set_or_omit(self.response, "convertedObjects", _parse(value))

    def do_drop(self) -> None:
        self.response["convertedObjects"] = self.objects[:-1]

    def do_extra(self) -> None:
        self.response["convertedObjects"] = self.objects + self.objects[-1:]

    def do_reverse(self) -> None:
        self.response["convertedObjects"] = self.objects[::-1]

    def do_review(self, api_version: str) -> None:
        _set_or_omit(self.review, "apiVersion", api_version)

    def do_reviewkind(self, kind: str) -> None:
        _set_or_omit(self.review, "kind", kind)


class Admission(WebhookResponse):
    """An AdmissionReview response. By default it allows the request."""

    def __init__(self, received: dict[str, Any]) -> None:
        super().__init__(received)
        self.object = self.request.get("object") or {}
        self.patch: list[dict[str, Any]] = []
        self.added_parents: set[str] = set()
        self.response["allowed"] = True

    def do_allow(self) -> None:
        """Keep the default response."""

    # Conditions

    def do_op(self, operation: str) -> None:
        _require(self.request.get("operation") == operation)

    def do_sub(self, subresource: str) -> None:
        _require((self.request.get("subResource") or OMITTED) == subresource)

    def do_name(self, name: str) -> None:
        _require(self.request.get("name") == name)

    def do_dry(self) -> None:
        _require(self.request.get("dryRun"))

    def do_if(self, path: str, value: str) -> None:
        _require(value_at(self.received, path) == _parse(value))

    # Changes to the review

    def do_deny(self) -> None:
        self.response["allowed"] = False

    def do_echo(self, path: str) -> None:
        """Deny the request with a part of the received review as the message."""
        self.response.update(allowed=False, status={"message": self._received_json(path)})

    def do_allowed(self, value: str) -> None:
        _set_or_omit(self.response, "allowed", _parse(value))

    def do_status(self, value: str) -> None:
        _set_or_omit(self.response, "status", _parse(value))

    def do_code(self, code: str) -> None:
        self.response.setdefault("status", {})["code"] = int(code)

    def do_message(self, message: str) -> None:
        self.response.setdefault("status", {})["message"] = message

    def do_reason(self, reason: str) -> None:
        self.response.setdefault("status", {})["reason"] = reason

    def do_warn(self, warning: str) -> None:
        self.response.setdefault("warnings", []).append(_string(warning))

    def do_audit(self, key: str, annotation: str) -> None:
        self.response.setdefault("auditAnnotations", {})[key] = annotation

    def do_apiversion(self, api_version: str) -> None:
        _set_or_omit(self.review, "apiVersion", api_version)

    def do_kind(self, kind: str) -> None:
        _set_or_omit(self.review, "kind", kind)

    # JSON Patch

    def _append_patch(self, op: str, path: str, **fields: Any) -> None:
        pointer = "/" + path.replace("~", "~0").replace("/", "~1").replace(".", "/")
        self.patch.append({"op": op, "path": pointer, **fields})
        self.do_rawpatch(json.dumps(self.patch))

    def _add(self, path: str, value: Any) -> None:
        """Append an ``add`` operation, preceded by one for each missing parent."""
        parent = path.rpartition(".")[0]
        if value_at(self.object, parent) is None and parent not in self.added_parents:
            self.added_parents.add(parent)
            self._add(parent, {})
        self._append_patch("add", path, value=value)

    def do_set(self, path: str, value: str) -> None:
        self._add(path, _parse(value))

    def do_remove(self, path: str) -> None:
        self._append_patch("remove", path)

    def do_replace(self, path: str, value: str) -> None:
        self._append_patch("replace", path, value=_parse(value))

    def do_test(self, path: str, value: str) -> None:
        self._append_patch("test", path, value=_parse(value))

    def do_trace(self, name: str) -> None:
        """Append a name to ``spec.trace``, which shows the order of webhook calls."""
        trace = value_at(self.object, "spec.trace")
        self._add("spec.trace", [*trace, name] if isinstance(trace, list) else [name])

    def do_stamp(self, key: str, path: str) -> None:
        """Copy a part of the received review into an annotation."""
        annotations = value_at(self.object, "metadata.annotations") or {}
        self._add("metadata.annotations", annotations | {key: self._received_json(path)})

    def do_rawpatch(self, patch: str) -> None:
        self.response["patch"] = base64.b64encode(_string(patch).encode()).decode()
        self.response.setdefault("patchType", "JSONPatch")

    def do_patchtype(self, patch_type: str) -> None:
        _set_or_omit(self.response, "patchType", "" if patch_type == "empty" else patch_type)
