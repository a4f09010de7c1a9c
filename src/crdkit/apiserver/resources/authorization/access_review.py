"""SubjectAccessReview and its self and local variants (authorization.k8s.io/v1), as used by ``kubectl auth can-i``."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, SPEC, FieldPath
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.selectors import field_selector_text, label_selector_text
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.builtin.declarative import declared_union
from crdkit.apiserver.resources.builtin.fields import internal_struct, items
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import ReviewStrategy


class SelfSubjectAccessReviewStrategy(ReviewStrategy):
    """Checks whether the requesting user may perform an action."""

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from _SPEC(obj["spec"], SPEC, self.scope)
        yield from _validate_empty_metadata(obj["metadata"])

    @override
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        return await _with_decision(obj, user, access, self.kube)


class SubjectAccessReviewStrategy(ReviewStrategy):
    """Checks whether the user named in the spec may perform an action."""

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from _SPEC(obj["spec"], SPEC, self.scope)
        if not obj["spec"].get("user") and not obj["spec"].get("groups"):
            yield errors.invalid(SPEC / "user", "", "at least one of user or group must be specified")
        yield from _validate_empty_metadata(obj["metadata"])

    @override
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        spec = obj["spec"]
        extra = {name: tuple(values or ()) for name, values in spec.get("extra", {}).items()}
        subject = User(spec.get("user", ""), tuple(spec.get("groups", ())), spec.get("uid", ""), extra)
        return await _with_decision(obj, subject, access, self.kube)


class LocalSubjectAccessReviewStrategy(SubjectAccessReviewStrategy):
    """A SubjectAccessReview that is limited to resources in its own namespace."""

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from super().validate_object(obj)
        spec = obj["spec"]
        namespace = spec.get("resourceAttributes", {}).get("namespace", "")
        if "resourceAttributes" in spec and namespace != obj["metadata"].get("namespace", ""):
            yield errors.invalid(SPEC / "resourceAttributes" / "namespace", namespace, "must match metadata.namespace")
        if "nonResourceAttributes" in spec:
            yield _invalid_non_resource_attributes(spec, "disallowed on this kind of request")


async def _with_decision(review: JsonObject, user: User, access: AccessControl, kube: KubeVersion) -> JsonObject:
    decision = await access.authorizer.authorize(user, _request_attributes(review["spec"]))
    if not is_enabled("ConditionalAuthorization", kube):
        review["spec"].pop("authorizationOptions", None)
    details = {"denied": decision.denied, "reason": decision.reason, "evaluationError": decision.error}
    review["status"] = {"allowed": decision.allowed, **{name: value for name, value in details.items() if value}}
    return review


def _request_attributes(spec: JsonObject) -> RequestAttributes:
    if (attributes := spec.get("nonResourceAttributes")) is not None:
        return RequestAttributes.for_path(attributes.get("verb", ""), attributes.get("path", ""))
    attributes = spec["resourceAttributes"]
    fields = ("verb", "group", "resource", "namespace", "name", "subresource")
    return RequestAttributes(
        **{field: attributes.get(field, "") for field in fields},
        version=attributes.get("version") or "*",
        field_selector=field_selector_text(attributes.get("fieldSelector", {})),
        label_selector=label_selector_text(attributes.get("labelSelector", {})),
    )


def _validate_one_request(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if ("resourceAttributes" in spec) != ("nonResourceAttributes" in spec):
        return
    message = "exactly one of nonResourceAttributes or resourceAttributes must be specified"
    if scope.kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        yield from declared_union("resourceAttributes", "nonResourceAttributes")(spec, path, scope)
    elif scope.kube.has(Feature.ACCESS_REVIEW_UNION_ERRORS):
        value = error_value("*authorization.v1.NonResourceAttributes", spec.get("nonResourceAttributes"), scope.kube)
        yield errors.invalid(path, value, message)
    elif "resourceAttributes" not in spec:
        yield errors.invalid(path / "resourceAttributes", fmt.Typed(None, '"null"'), message)
    else:
        yield _invalid_non_resource_attributes(spec, "cannot be specified in combination with resourceAttributes")


def _validate_selector(selector: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    raw, requirements = selector.get("rawSelector", ""), selector.get("requirements", ())
    if raw and requirements:
        yield errors.invalid(path / "rawSelector", raw, "may not specified at the same time as requirements")
    if not raw and not requirements:
        yield errors.required(
            path / "requirements", f"when {path} is specified, requirements or rawSelector is required"
        )
    for requirement, item_path in items(selector, "requirements", path):
        if not requirement["key"]:
            yield errors.required(item_path / "key", "must be specified")
        yield from structured_selectors.validate_operator(requirement, item_path)


def _validate_empty_metadata(metadata: JsonObject) -> Iterator[FieldError]:
    if specified := {name: value for name, value in metadata.items() if name not in ("managedFields", "namespace")}:
        value = fmt.Typed(specified, f"v1.ObjectMeta{{Name:{fmt.quote(metadata.get('name', ''))}}}")
        yield errors.invalid(METADATA, value, "must be empty")


def _invalid_non_resource_attributes(spec: JsonObject, message: str) -> FieldError:
    go_names = {"path": "Path", "verb": "Verb"}
    value = internal_struct("authorization.NonResourceAttributes", spec["nonResourceAttributes"], go_names)
    return errors.invalid(SPEC / "nonResourceAttributes", value, message)


_SPEC: Final = all_of(
    _validate_one_request,
    struct(resourceAttributes=struct(fieldSelector=_validate_selector, labelSelector=_validate_selector)),
)
