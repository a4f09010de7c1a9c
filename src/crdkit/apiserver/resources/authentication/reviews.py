"""Evaluates TokenReviews and SelfSubjectReviews (authentication.k8s.io/v1)."""

from typing import override

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.token_reviews import InvalidToken
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.builtin.strategy import ReviewStrategy


class SelfSubjectReviewStrategy(ReviewStrategy):
    """Identifies the requesting user, for ``kubectl auth whoami``."""

    @override
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        return {"metadata": {"creationTimestamp": time.now()}, "status": {"userInfo": user.to_user_info()}}


class TokenReviewStrategy(ReviewStrategy):
    """Authenticates a bearer token."""

    @override
    async def review(self, obj: JsonObject, user: User, access: AccessControl) -> JsonObject:
        if not obj["spec"].get("token"):
            raise bad_request("token is required for TokenReview in authentication")
        return obj | {"status": await _authenticate(obj["spec"], access)}


async def _authenticate(spec: JsonObject, access: AccessControl) -> JsonObject:
    try:
        user, audiences = await access.authenticator.review(spec["token"], spec.get("audiences", ()))
    except InvalidToken as error:
        return {"error": f"[invalid bearer token, {error}]" if str(error) else "invalid bearer token"}
    return {"authenticated": True, "user": user.to_user_info(), "audiences": list(audiences)}
