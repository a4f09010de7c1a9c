"""The functions with which the code that makes a decision adds it to the trace of the current request.

They find the request through a context variable, which also reaches worker threads. Without a trace they do nothing.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from itertools import chain, islice
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import fingerprint
from crdkit.apiserver.auth.rules import Need
from crdkit.apiserver.trace.differences import differences
from crdkit.apiserver.trace.entries import Denial, Effects, Origin, WebhookFailure

MAX_ITEMS: Final = 20
"""How many dropped, ignored or attempted fields and failed webhook calls are kept for one request."""
_MAX_NEEDS: Final = 5000
_MAX_COMPARED_VALUES: Final = 2000
_MAX_PATH_LENGTH: Final = 500
_MAX_MESSAGE_LENGTH: Final = 20_000
_MAX_VALUE_BYTES: Final = 1000
_LONG_VALUE: Final = "(a long value)"
"""Stands for a value that is not kept."""

current_effects: Final[ContextVar[Effects | None]] = ContextVar("effects", default=None)
current_reason: Final = ContextVar("reason", default="")


@contextmanager
def because(reason: str) -> Iterator[None]:
    """Give the changes that a controller makes in a ``with`` block a reason, such as ``its owner was deleted``."""
    token = current_reason.set(reason)
    try:
        yield
    finally:
        current_reason.reset(token)


def note_name(metadata: JsonObject) -> None:
    """Record the name of the object that the request creates, or as long as it has none, its generateName."""
    if effects := current_effects.get():
        effects.name = (metadata.get("name") or "")[:_MAX_PATH_LENGTH]
        if not effects.name:
            effects.generate_name = (metadata.get("generateName") or "")[:_MAX_PATH_LENGTH]


def note_denial(denial: Denial) -> None:
    """Record that the user of the request lacks a permission besides the one for its own verb."""
    if effects := current_effects.get():
        effects.denial = denial


def note_needs(needs: Iterable[Need]) -> None:
    """Record permissions that the request of a client needs besides the one for its own verb."""
    effects = current_effects.get()
    if effects and effects.origin is Origin.NETWORK:  # A write that is retried reports the same ones again.
        effects.needs = tuple(dict.fromkeys(islice(chain(effects.needs, needs), _MAX_NEEDS)))


def note_dry_run() -> None:
    """Record that the request is a dry run. A deletion can say so in its body."""
    if effects := current_effects.get():
        effects.is_dry_run = True


def note_conflict(stored_revision: int) -> None:
    """Record that the request is rejected because it is based on another revision than the stored one."""
    if effects := current_effects.get():
        effects.lost_against = stored_revision


def note_rejected_update(old: JsonObject, new: JsonObject) -> None:
    """Record the fields that the request of a client or a test would have changed, had it not been rejected."""
    effects = current_effects.get()
    if not effects or effects.origin is Origin.SERVER:
        return
    attempted = []
    for difference in islice(differences(old, new), MAX_ITEMS):
        fields: JsonObject = {"path": paths.format_path(difference.path)[:_MAX_PATH_LENGTH]}
        for name, value in (("old", difference.old), ("new", difference.new)):
            if value is not ABSENT:
                encoded = fingerprint(value)
                fields[name] = value if encoded and len(encoded) <= _MAX_VALUE_BYTES else _LONG_VALUE
        attempted.append(fields)
    effects.attempted = attempted


def note_dropped(fields: Iterable[FieldPath]) -> None:
    """Record that fields were removed from the request's object because its schema lacks them."""
    if effects := current_effects.get():
        effects.dropped = _extended(effects.dropped, fields)


def note_dropped_in_storage(fields: Iterable[FieldPath]) -> None:
    """Record that fields were removed from the request's object because its storage version lacks them."""
    if effects := current_effects.get():
        effects.dropped_in_storage = _extended(effects.dropped_in_storage, fields)


def note_dropped_by_gate(field: str, gate: str) -> None:
    """Record that a field, such as ``spec.a``, was removed from the request's object because a feature gate is off."""
    if effects := current_effects.get():  # The types limit how many there are.
        effects.dropped_by_gates = tuple(dict.fromkeys([*effects.dropped_by_gates, f"{field} ({gate})"]))


def is_recording() -> bool:
    """Return whether the current request has a trace, and so whether to do work that only the trace needs."""
    return current_effects.get() is not None


def note_ignored(path: FieldPath, sent: Json, kept: Json, defaults: Callable[[], Sequence[Json]] = tuple) -> None:
    """Record that a write had the value ``sent`` at a path, and that the endpoint keeps the value ``kept`` instead.

    Only the fields that would have changed count. Empty and zero values do not, since Go clients always send them.
    Nor do those in ``defaults()``, the values that the path gets by default, since the client may not have sent them.
    """
    effects = current_effects.get()
    if not effects or not sent or sent == kept:
        return
    values = islice(paths.scalars(sent), _MAX_COMPARED_VALUES)
    changed = [(inner, value) for inner, value in values if value and value != paths.get(kept, inner)]
    if not changed:
        return
    for default in defaults():
        changed = [(inner, value) for inner, value in changed if value != paths.get(default, inner)]
    effects.ignored = _extended(effects.ignored, (path.join(inner) for inner, _ in changed))


def note_webhook_failure(message: str, *, is_ignored: bool) -> None:
    """Record that a call of a webhook has failed, and whether the request goes on without it."""
    effects = current_effects.get()
    if effects and len(effects.webhook_failures) < MAX_ITEMS:
        effects.webhook_failures += (WebhookFailure(message[:_MAX_MESSAGE_LENGTH], is_ignored),)


def _extended(known: tuple[str, ...], fields: Iterable[FieldPath]) -> tuple[str, ...]:
    """Return some paths together with those of more fields. A write that is retried reports the same ones again."""
    texts = [paths.format_path(paths.any_items(path))[:_MAX_PATH_LENGTH] for path in islice(fields, MAX_ITEMS)]
    return tuple(dict.fromkeys([*known, *texts]))[:MAX_ITEMS]
