"""Says what a trace shows about an object that a client did not find: its deletion, or the objects that resemble it."""

from collections.abc import Iterator, Mapping
from difflib import SequenceMatcher
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.selectors import label_selectors
from crdkit.apimachinery.meta.selectors.label_selectors import SelectorError
from crdkit.apimachinery.meta.shortening import listed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.trace.lines import ChangeLine, Line, ObjectId, Request
from crdkit.testing.traces.facts import clock, program_of
from crdkit.testing.traces.index import Index

_MAX_CANDIDATES: Final = 500
"""How many of the latest objects of a resource are compared with a name."""
_MIN_SIMILARITY: Final = 0.6
_MAX_NAME_LENGTH: Final = 253


def describe_deletion(deletion: ChangeLine, *, with_time: bool = False) -> str:
    """Return who has removed an object, and why if that was one of our controllers."""
    verb = "deleted" if deletion.verb in ("", "delete", "deletecollection") else "finalized and so deleted"
    reason = f", because {deletion.reason}" if deletion.reason else ""
    moment = f" at {clock(deletion.time)}" if with_time else ""
    return f"{verb} by {program_of(deletion)}{moment}{reason}"


def explain_missing(line: Line, time: float, index: Index) -> str:
    """Return what had become of the object in a line, which was missing at a time, and who created it later."""
    object_id = line.object_id
    earlier = index.last_change(object_id, time)
    later = index.next_change(object_id, time)
    is_complete = index.has_all_changes(object_id)
    if earlier and earlier.operation == "create" and index.has_all_changes(object_id, earlier.time):
        later = earlier  # The response was already on its way.
        earlier = None
    clauses = []
    if earlier and earlier.operation == "delete":
        clauses.append(f"it was {describe_deletion(earlier, with_time=True)}")
    elif is_complete and object_id not in index.histories and object_id not in index.unchanged:
        clauses.append(f"nobody has created it {index.beginning}")
    if later and later.operation == "create":
        clauses.append(f"{program_of(later)} created it later, at {clock(later.time)}")
    return "; ".join(clauses) or "the trace does not show what became of it"


def similar_objects(line: Line, time: float, index: Index) -> str:
    """Return the objects that existed at a time, and differ from that in a line only in their namespace or name."""
    scores = {}
    for other in reversed(index.objects_of(line)[-_MAX_CANDIDATES:]):
        if (other.namespace == line.namespace) == (other.name == line.name):
            continue
        similarity = SequenceMatcher(None, other.name[:_MAX_NAME_LENGTH], line.name[:_MAX_NAME_LENGTH]).ratio()
        history = index.histories.get(other, [])
        # Every namespace has objects such as kube-root-ca.crt, which would always be listed.
        is_by_client = bool(history) and not history[0].is_by_server
        if (similarity >= _MIN_SIMILARITY or is_by_client) and index.state(other, time):
            scores[other] = similarity
    ordered = sorted(scores, key=scores.__getitem__, reverse=True)
    return listed(path_of(other, line.namespace) for other in ordered)


def path_of(object_id: ObjectId, namespace: str) -> str:
    """Return the name of an object, after its namespace if that differs from a given one."""
    return object_id.name if object_id.namespace in ("", namespace) else f"{object_id.namespace}/{object_id.name}"


class Mismatch(NamedTuple):
    """The reason why a list excludes an object. ``is_close`` is false if the object only lacks a label."""

    text: str
    is_close: bool = True


class Selection:
    """The namespace and the selectors of a list. ``is_known`` is false unless its objects can be told from these.

    Only the server knows what a field selector means: ``status.successful`` of a Job is ``status.succeeded``.
    """

    def __init__(self, line: Line) -> None:
        self._namespace = line.namespace
        self._name = line.name
        self._labels = label_selectors.LabelSelector()
        self.is_known = True
        if isinstance(line, Request):
            self.is_known = line.field_selector in ("", f"metadata.name={line.name}")
            try:
                self._labels = label_selectors.parse(line.label_selector, DEFAULT)
            except SelectorError:  # The server has rejected it too, or a part of it is hidden.
                self.is_known = False

    def may_match(self, encoded: bytes) -> bool:
        """Return whether the JSON of an object has the labels that need one value. This is quicker than decoding it."""
        exact = (item for item in self._labels.requirements if item.operator in ("=", "=="))
        return all(f'"{item.key}":"{value}"'.encode() in encoded for item in exact for value in item.values)

    def mismatches(self, object_id: ObjectId, obj: JsonObject) -> Iterator[Mismatch]:
        """Yield each thing about an object that keeps it out of the list, such as ``has the label app=db``."""
        if self._namespace not in ("", object_id.namespace):
            yield Mismatch("is in another namespace")
        if self._name not in ("", object_id.name):
            yield Mismatch("has another name")
        labels: Mapping[str, str] = {key: str(value) for key, value in mapping_at(obj, "metadata", "labels").items()}
        for requirement in self._labels.requirements:
            key = requirement.key
            if requirement.matches(labels):
                continue
            if key in labels:
                yield Mismatch(f"has the label {key}={labels[key]}")
            elif others := [f"{other}={value}" for other, value in labels.items() if value in requirement.values]:
                yield Mismatch(f"lacks the label {key}, but has {others[0]}")
            else:
                yield Mismatch(f"lacks the label {key}", is_close=False)
