"""The CEL functions with which admission expressions check a user's permissions.

For example: ``authorizer.group('').resource('pods').check('get').allowed()``.
"""

from dataclasses import replace
from typing import ClassVar, Final, NamedTuple, Protocol, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.validation import names
from crdkit.cel.costs import CONSTANT, Cost, fixed
from crdkit.cel.declarations import Implementation, Library
from crdkit.cel.errors import EvaluationError
from crdkit.cel.types import BOOL, STRING, Type, object_type
from crdkit.cel.values import Opaque, Value

LIBRARY: Final = Library("kubernetes.authorization")

AUTHORIZER: Final = object_type("kubernetes.authorization.Authorizer")
PATH_CHECK: Final = object_type("kubernetes.authorization.PathCheck")
GROUP_CHECK: Final = object_type("kubernetes.authorization.GroupCheck")
RESOURCE_CHECK: Final = object_type("kubernetes.authorization.ResourceCheck")
DECISION: Final = object_type("kubernetes.authorization.Decision")
_CHECK_COST: Final = fixed(350_000)
"""Allows two authorization checks within the cost limit of one expression."""


class AuthorizationResult(NamedTuple):
    """The result of an authorization check."""

    allowed: bool
    reason: str = ""
    error: str = ""


class UserAuthorizer(Protocol):
    """Answers the permission checks that CEL expressions make through ``authorizer``, on behalf of one user."""

    def check_path(self, verb: str, path: str) -> AuthorizationResult:
        """Authorize a verb on a non-resource path."""

    def check_resource(self, verb: str, check: ResourceCheck) -> AuthorizationResult:
        """Authorize a verb on a resource."""

    def as_service_account(self, namespace: str, name: str) -> UserAuthorizer:
        """Return the authorizer for a service account."""


class _AuthorizationValue(Opaque):
    """The base class of CEL's ``authorizer`` variable and of the values that its methods return.

    Two such values are equal if all of their fields are equal.
    """

    __slots__ = ()

    @override
    def equals(self, other: Value) -> bool:
        return bool(self == other)


@record
class Authorizer(_AuthorizationValue):
    """The ``authorizer`` variable in admission CEL expressions, which checks the permissions of a user."""

    cel_type: ClassVar[Type] = AUTHORIZER
    user: UserAuthorizer


@record
class PathCheck(_AuthorizationValue):
    """The CEL value of ``authorizer.path('/healthz')``: a permission check that still needs its verb."""

    cel_type: ClassVar[Type] = PATH_CHECK
    user: UserAuthorizer
    path: str


@record
class GroupCheck(_AuthorizationValue):
    """The CEL value of ``authorizer.group('apps')``: a permission check that still needs its resource and verb."""

    cel_type: ClassVar[Type] = GROUP_CHECK
    user: UserAuthorizer
    group: str


@record
class ResourceCheck(_AuthorizationValue):
    """The CEL value of ``authorizer.group('').resource('pods')``: a permission check that still needs its verb."""

    cel_type: ClassVar[Type] = RESOURCE_CHECK
    user: UserAuthorizer
    group: str
    resource: str
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    field_selector: str = ""
    label_selector: str = ""


@record
class Decision(_AuthorizationValue):
    """The outcome of a CEL permission check such as ``authorizer.path('/healthz').check('get')``."""

    cel_type: ClassVar[Type] = DECISION
    result: AuthorizationResult


def _path(authorizer: Authorizer, path: str) -> Value:
    if not path.strip():
        raise EvaluationError("path must not be empty")
    return PathCheck(authorizer.user, path)


def _service_account(authorizer: Authorizer, namespace: str, name: str) -> Value:
    if names.dns1123_subdomain(name):
        raise EvaluationError("Invalid service account name")
    if names.dns1123_label(namespace):
        raise EvaluationError("Invalid service account namespace")
    return Authorizer(authorizer.user.as_service_account(namespace, name))


def _resource(check: GroupCheck, resource: str) -> Value:
    if not resource.strip():
        raise EvaluationError("resource must not be empty")
    return ResourceCheck(check.user, check.group, resource)


def _member(name: str, impl: Implementation, *types: Type, cost: Cost = CONSTANT) -> None:
    """Register ``impl`` as the CEL method ``name``. ``types`` lists the receiver, argument and result types."""
    LIBRARY.member(name, types[:-1], types[-1], cost=cost)(impl)


_member("path", _path, AUTHORIZER, STRING, PATH_CHECK)
_member("group", lambda value, group: GroupCheck(value.user, group), AUTHORIZER, STRING, GROUP_CHECK)
_member("serviceAccount", _service_account, AUTHORIZER, STRING, STRING, AUTHORIZER)
_member("resource", _resource, GROUP_CHECK, STRING, RESOURCE_CHECK)
_SETTER: Final = (RESOURCE_CHECK, STRING, RESOURCE_CHECK)
_member("subresource", lambda check, value: replace(check, subresource=value), *_SETTER)
_member("namespace", lambda check, value: replace(check, namespace=value), *_SETTER)
_member("name", lambda check, value: replace(check, name=value), *_SETTER)
_member("fieldSelector", lambda check, value: replace(check, field_selector=value), *_SETTER)
_member("labelSelector", lambda check, value: replace(check, label_selector=value), *_SETTER)


def _check_path(check: PathCheck, verb: str) -> Value:
    return Decision(check.user.check_path(verb, check.path))


def _check_resource(check: ResourceCheck, verb: str) -> Value:
    return Decision(check.user.check_resource(verb, check))


_member("check", _check_path, PATH_CHECK, STRING, DECISION, cost=_CHECK_COST)
_member("check", _check_resource, RESOURCE_CHECK, STRING, DECISION, cost=_CHECK_COST)
_member("errored", lambda decision: bool(decision.result.error), DECISION, BOOL)
_member("error", lambda decision: decision.result.error, DECISION, STRING)
_member("allowed", lambda decision: decision.result.allowed, DECISION, BOOL)
_member("reason", lambda decision: decision.result.reason, DECISION, STRING)
