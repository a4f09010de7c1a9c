"""TokenReview and SelfSubjectReview (authentication.k8s.io/v1)."""

from __future__ import annotations

from typing import Final

from typing_extensions import override

from crdkit.auth.access_control import AccessControl
from crdkit.auth.user import User
from crdkit.gocompat import fmt
from crdkit.meta import time
from crdkit.meta.status import bad_request
from crdkit.meta.types import JsonObject
from crdkit.resources.builtin.strategy import ReviewStrategy

_AUDIENCES: Final = ("https://localhost",)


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
    user = access.user_for_token(spec["token"])
    if user is None:
        return {"error": "invalid bearer token"}
    audiences = [audience for audience in spec.get("audiences", _AUDIENCES) if audience in _AUDIENCES]
    if not audiences:
        own, requested = (" ".join(map(fmt.quote, values)) for values in (_AUDIENCES, spec["audiences"]))
        return {"error": f"token audiences [{own}] is invalid for the target audiences [{requested}]"}
    return {"authenticated": True, "user": _user_info(user), "audiences": audiences}


def _user_info(user: User) -> JsonObject:
    extra = {name: list(values) for name, values in user.extra.items()}
    return {"username": user.name, "uid": user.uid, "groups": list(user.groups), "extra": extra}
