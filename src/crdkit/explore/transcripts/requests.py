"""The requests of an operator."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.storage_errors import INITIALIZING
from crdkit.apiserver.test_hooks.matching import WRITE_VERBS
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys

REPEATS: Final = 3
"""How often something must happen to count as persistent, and not as a passing failure.

One failure and one failed retry are normal, for example while a cache catches up. For a failed request or a logged
error, the count is of different seconds, so that a quick series of retries counts once. The same number applies to the
restarts of a container (`soundness`), and to the creates of one child while its owner is being deleted
(``verdicts/external_changes.py``).
"""
STREAMS: Final = ("exec", "portforward", "proxy")
"""The subresources that reach the application in a pod.

A simulated pod runs no application, so a single failure to reach it is not held against a fresh install.
"""
_HARMLESS_CODES: Final = (404, 409, 410, 429)
"""The codes that every operator meets in normal work: not found, a conflict, an expired watch and throttling."""


class Target(NamedTuple):
    """The verb and the object of a request. The name of a create is the name or generateName in its body."""

    verb: str
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""

    @property
    def group_resource(self) -> tuple[str, str]:
        """The API group and the plural name of the resource.

        The plan of faults uses it to match a write with the operator's watches and lists of the same resource.
        """
        return self.group, self.resource

    def __str__(self) -> str:
        resource = f"{self.resource}/{self.subresource}".rstrip("/")
        place = self.name
        if resource != "namespaces":
            place = f"{self.namespace}/{self.name}".strip("/")
        return " ".join(filter(None, (self.verb, resource, place)))


class Request(NamedTuple):
    """A request of the operator about the object ``key``, ``seconds`` after the start of the run.

    It is not a line of the trace, which is mutable and lacks ``key``, ``changed`` and ``allows_stale``. The recorder
    also moves the requests about a copy of the samples to the original namespace, so that runs can be compared.
    """

    seconds: float
    target: Target
    key: ObjectKey
    code: int = 200
    changed: bool = False
    """Whether it created, modified or deleted an object."""
    user: str = ""
    message: str = ""
    allows_stale: bool = False
    """Whether it is a list that a real cluster may serve from an outdated cache."""
    fault: str = ""
    """A description of the injected fault that it met, if any."""

    @property
    def is_write(self) -> bool:
        """Whether the request tried to change something."""
        return self.target.verb in WRITE_VERBS

    @property
    def is_create(self) -> bool:
        """Whether the request has created its object, and not a token or an eviction for it."""
        return self.code == 201 and not self.target.subresource

    @property
    def is_rejected(self) -> bool:
        """Whether the request failed with a code that normal work does not explain, such as 403, 422 or 503.

        The `_HARMLESS_CODES` and injected faults do not count. A 404 does count for a create, where it means that the
        namespace or the CRD is missing. A retry may still succeed, so `rejections` measures how long a failure lasts.
        """
        if self.code < 400 or self.fault:
            return False
        if self.message.startswith(INITIALIZING):  # This 429 means that a conversion fails.
            return True
        return self.code not in _HARMLESS_CODES or (self.code == 404 and self.target.verb == "create")

    @property
    def is_invalid_or_forbidden(self) -> bool:
        """Whether validation, admission or authorization has rejected the request.

        The same request would fail again. So such a write gets the rule ``rejected``, which can be an error, while any
        other failed request is at most a warning.
        """
        return self.code in (400, 403, 422) and not self.fault

    @property
    def lacks_permission(self) -> bool:
        """Whether RBAC has forbidden the request. Admission also responds with 403, as for a pod with a priority.

        Only kube-apiserver's messages distinguish them: ``User "NAME" cannot`` for a missing rule, and ``user "NAME"``
        for a role that grants more than its author has.
        """
        return self.code == 403 and ' is forbidden: user "' in self.message.lower()

    @property
    def is_for_unknown_kind(self) -> bool:
        """Whether the cluster has no such resource in any version. The key then has the resource's name as its kind.

        Reports use it to name a CRD that the setup lacks.
        """
        return self.key.group_kind.kind == self.target.resource

    def may_concern(self, key: ObjectKey) -> bool:
        """Return whether the request may be about an object, whose name can be a pattern such as ``web-*``.

        A request without a name may be about any object of its kind in its namespace. A deletecollection has no name,
        and nor has a create that authorization rejects before the server reads the body.
        """
        if not (self.key.name and key.name):
            return self.key._replace(name="") == key._replace(name="")
        return keys.fits(self.key, key)


def rejections(requests: Iterable[Request]) -> dict[Request, int]:
    """Return the last request for each target whose latest request was rejected, with a measure of persistence.

    The measure is the number of different seconds in which the target has been rejected since its last other response.
    A quick series of retries thus counts once, since the operator may only be waiting for a cache.
    """
    latest: dict[Target, Request] = {}
    seconds: dict[Target, set[int]] = {}
    for request in requests:
        if request.is_rejected:
            latest[request.target] = request
            seconds.setdefault(request.target, set()).add(int(request.seconds))
            continue
        # A create that authorization has rejected has no name.
        for target in (request.target, request.target._replace(name="")):
            latest.pop(target, None)
            seconds.pop(target, None)
    return {request: len(seconds[target]) for target, request in latest.items()}
