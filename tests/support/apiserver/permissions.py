"""Gives the user of a test's requests a fixed set of permissions."""

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import AlwaysAllow, Decision
from crdkit.apiserver.auth.user import User


class AllowOnly(AlwaysAllow):
    """Allows the requests that are given as verb, resource and name, such as ``get pods/log web``."""

    def __init__(self, *allowed: str) -> None:
        self._allowed = allowed

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        del user
        resource = f"{request.resource}/{request.subresource}".rstrip("/")
        return Decision(f"{request.verb} {resource} {request.name}".rstrip() in self._allowed)
