"""The types of entry in a trace: a request, a change of an object, its delivery to a watch, a wait and a note."""

import enum
from collections.abc import Sequence
from dataclasses import field
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import storage_errors
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rules import Need
from crdkit.apiserver.storage.types import Event, Revision

_SHORT_MESSAGE_LENGTH: Final = 500


class Origin(enum.StrEnum):
    """Where a request came from."""

    NETWORK = "network"
    TEST = "test"
    """A direct call in the server's process, such as one of a test through the methods of its server."""
    SERVER = "server"
    """The server's own controllers and admission plugins, or the simulation."""
    UNAUTHENTICATED = "unauthenticated"
    """A client without valid credentials that has not reached any resource. Anyone can send such requests."""


class Subject(NamedTuple):
    """The names of an object. ``group`` and ``resource`` are empty where only the kind is known."""

    kind: str
    namespace: str
    name: str
    group: str = ""
    resource: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


class Writer(NamedTuple):
    """The user and the field manager of a write, and the endpoint that it went to."""

    user: str
    manager: str
    verb: str
    subresource: str
    origin: Origin


class Denial(NamedTuple):
    """The verb that the authorizer has denied on the resource of a request, and its reason, which can be empty."""

    verb: str
    reason: str


class WebhookFailure(NamedTuple):
    """A call of a webhook that failed. With ``is_ignored``, the request went on without the webhook."""

    message: str
    is_ignored: bool


@record(frozen=False, eq=False)
class Effects:
    """The changes and silent decisions of one request, which its response does not show."""

    origin: Origin = Origin.SERVER
    is_unserved: bool = False
    """Whether the URL names a resource, version or subresource that is not served."""
    is_dry_run: bool = False
    denial: Denial | None = None
    """The denial of a second verb that the request turned out to need, as an apply that creates an object does."""
    needs: tuple[Need, ...] = ()
    """The permissions that a client's request needs besides the one for its own verb."""
    writer: Writer | None = None
    name: str = ""
    """The name of the object in a create, whose URL has none."""
    generate_name: str = ""
    """The prefix in a create whose name the server generates."""
    revisions: list[Revision] = field(default_factory=list)
    """The revisions of the changes that the request made."""
    dropped: tuple[str, ...] = ()
    """The paths of the fields that were removed because the schema lacks them."""
    dropped_in_storage: tuple[str, ...] = ()
    """The paths of the fields that were removed because the schema of the storage version lacks them."""
    dropped_by_gates: tuple[str, ...] = ()
    """The fields that were removed because their feature gates are off, as in ``spec.a (SomeGate)``."""
    ignored: tuple[str, ...] = ()
    """The paths of the fields whose new values were discarded because the endpoint does not write them."""
    webhook_failures: tuple[WebhookFailure, ...] = ()
    attempted: Sequence[JsonObject] = ()
    """The ``path``, the ``old`` and the ``new`` value of each field that a rejected update would have changed."""
    lost_against: int = 0
    """The stored revision of the object, if the request was rejected because it was based on another one."""

    @property
    def losses(self) -> tuple[tuple[str | WebhookFailure, ...], ...]:
        """The fields that were dropped or ignored, and the calls of webhooks that failed."""
        return self.dropped, self.dropped_in_storage, self.dropped_by_gates, self.ignored, self.webhook_failures


@record(frozen=False, eq=False)
class TraceEntry:
    """The base class of the entries of a trace."""

    number: int = field(init=False, default=0)
    """The position in the trace."""
    time: float = field(init=False, default=0)
    """When the entry was added, in Unix seconds."""


@record(frozen=False, eq=False, kw_only=True)
class RequestEntry(TraceEntry):
    """A request that has been handled."""

    info: RequestAttributes
    origin: Origin
    user: str
    """The name of the effective user, who may be an impersonated one."""
    agent: str
    """The User-Agent header."""
    code: int
    status: JsonObject | None
    """The Status of the response, if the request was rejected."""
    warnings: Sequence[str]
    effects: Effects
    changed: bool
    """Whether the request created, modified or deleted its own object."""
    impersonator: str = ""
    """The name of the authenticated user, if that is another one."""
    denial: Denial | None = None
    seconds: float = 0
    audit_id: str = ""
    fault: str = ""
    """A description of the injected fault, if any."""
    allows_stale: bool = False
    """Whether this is a list with ``resourceVersion=0``, which a real cluster may serve from an outdated cache."""
    label_selector: str = ""
    field_selector: str = ""
    content_type: str = ""
    kube: KubeVersion = DEFAULT
    body: bytes = b""
    """The body from a client on the network, for the assertions of tests. It never reaches a file."""

    def __repr__(self) -> str:
        sender = "the test" if self.origin is Origin.TEST else self.user
        line = f"{self.code} {self.info.verb} {self.info.path} by {sender}"
        return f"{line} [injected {self.fault}]" if self.fault else line

    @property
    def short_message(self) -> str:
        """The beginning of the error message, without the wrapping around a conversion error."""
        message = storage_errors.summarize(self.message)
        return message if len(message) <= _SHORT_MESSAGE_LENGTH else f"{message[:_SHORT_MESSAGE_LENGTH]}..."

    @property
    def message(self) -> str:
        """The error message, or the empty string."""
        return self.status.get("message", "") if self.status else ""

    @property
    def is_successful_read(self) -> bool:
        """Whether the request is a get or a list that was not rejected."""
        return self.code < 400 and self.info.verb in ("get", "list")

    @property
    def name(self) -> str:
        """The name of the object, also for a create that the server has decoded."""
        return self.info.name or self.effects.name


@record(frozen=False, eq=False)
class ChangeEntry(TraceEntry):
    """A write or deletion in storage. It has no ``subject`` if no request or controller of this server has made it."""

    event: Event
    subject: Subject | None = None
    writer: Writer | None = None
    reason: str = ""
    """Why a controller has made the change, such as ``its Namespace was deleted``."""


class Watcher(NamedTuple):
    """The ``user`` and the User-Agent header of a watch, and its resource. The name is that in a field selector."""

    user: str
    agent: str
    subject: Subject


@record(frozen=False, eq=False)
class Delivery(TraceEntry):
    """The ``revisions`` of the objects that one watch has received in a short time, or the end of that watch."""

    watcher: Watcher
    revisions: list[Revision] = field(default_factory=list)
    has_ended: bool = False
    seconds: float = 0
    """How long a watch that has ended was open."""


@record(frozen=False, eq=False)
class Wait(TraceEntry):
    """A call of a wait method of the test server, which has just ended. ``message`` says what it waited for."""

    subject: Subject
    message: str
    start: float
    """When the wait began, in Unix seconds."""
    has_failed: bool
    verb: str = ""
    """``get`` if the method has read its subject."""


class Category(enum.StrEnum):
    """The type of decision that a note records."""

    NO_OWNER = "noOwner"
    """The garbage collector has deleted an object, although it has not seen the deletion of an owner."""
    UNKNOWN_OWNER = "unknownOwner"
    """The garbage collector has kept an object after its owner, since it cannot follow the ownerReference."""
    BLOCKED = "blocked"
    """Something will not happen, so that a test may wait in vain."""
    NO_SERVER = "noServer"
    """Nothing stands behind a name that a webhook configuration or a program uses."""
    UNUSED_RULE = "unusedRule"
    """A rule for the simulation has matched no pod."""
    ASSUMED_SUCCESS = "assumedSuccess"
    """A command or a probe has succeeded without being run."""
    ASSUMPTION = "assumption"
    """The simulation has used a default that a rule can change."""
    LIMITATION = "limitation"
    """Something that an object asks for has no effect."""
    CRASH = "crash"
    """A program has failed."""
    OPERATOR = "operator"
    """The operator that ``crdkit explore`` supervises was killed, has exited or was restarted."""
    RESET = "reset"
    """The test server has returned to its checkpoint, and the trace has discarded what had happened since then."""


@record(frozen=False, eq=False)
class Note(TraceEntry):
    """A decision of a controller or of the simulation that no change shows."""

    category: Category
    message: str
    subject: Subject | None = None
    details: Sequence[str] = ()
    """Further lines, such as the last output of a program. For `Category.NO_OWNER`, the UIDs of the owners."""


type AnyEntry = RequestEntry | ChangeEntry | Delivery | Wait | Note


def subject_of(obj: JsonObject) -> Subject:
    """Return the kind, namespace and name of an object."""
    metadata = obj["metadata"]
    return Subject(obj.get("kind", ""), metadata.get("namespace", ""), metadata.get("name", ""))
