"""TokenReview and SelfSubjectReview (authentication.k8s.io/v1)."""

from __future__ import annotations

from typing_extensions import override

from crdkit.auth.access_control import AccessControl
from crdkit.auth.service_accounts.tokens import InvalidToken
from crdkit.auth.user import User
from crdkit.meta import time
from crdkit.meta.status import bad_request
from crdkit.meta.types import JsonObject
from crdkit.resources.builtin.strategy import ReviewStrategy


class SelfSubjectReviewStrategy(ReviewStrategy):
    """Identifies the requesting user, for ``kubectl auth whoami``."""

    @override
    def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        return {"metadata": {"creationTimestamp": time.now()}, "status": {"userInfo": _user_info(user)}}


class TokenReviewStrategy(ReviewStrategy):
    """Authenticates a bearer token."""

    @override
    def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        if not obj["spec"].get("token"):
            raise bad_request("token is required for TokenReview in authentication")
        return obj | {"status": _authenticate(obj["spec"], access)}


def _authenticate(spec: JsonObject, access: AccessControl) -> JsonObject:
    try:
        user, audiences = access.authenticator.review(spec["token"], spec.get("audiences", ()))
    except InvalidToken as error:
        return {"error": f"[invalid bearer token, {error}]" if str(error) else "invalid bearer token"}
    return {"authenticated": True, "user": _user_info(user), "audiences": list(audiences)}


def _user_info(user: User) -> JsonObject:
    extra = {name: list(values) for name, values in user.extra.items()}
    return {"username": user.name, "uid": user.uid, "groups": list(user.groups), "extra": extra}
