"""The path of a field, such as ``spec.ports[0].name``: its type, its text, and access to the value at it.

A path has two texts. `format_path` writes the syntax of crdkit's options and reports, and `parse` reads it. ``str()``
writes what kube-apiserver has in its messages. That does not escape dots, so it cannot always be read back.

Other syntaxes belong to the Kubernetes API, and are read where the server needs them, with its errors: JSON Pointer,
JSONPath, the ``fieldPath`` of a validation rule, the paths of the scale subresource, and those of managedFields.
"""

import enum
import json
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from functools import cache
from typing import Final, SupportsIndex, overload, override

from crdkit.apimachinery.meta.types import ABSENT, Json

_NAME: Final = re.compile(r"(?<![\w*-])(?![0-9]++(?![\w*-]))[\w*-]++")
"""A name cannot be a number, so that ``ports.0`` is not mistaken for an index."""
_BARE_KEY: Final = re.compile(r"[\w.*][\w./*-]*+")
_STEP: Final = re.compile(
    rf"""\.(?P<name>{_NAME.pattern})
    |\[(?:(?P<bare>{_BARE_KEY.pattern})|'(?P<literal>[^']*+)'|(?P<json>"(?>[^"\\]|\\.)*+"))\]""",
    re.VERBOSE,
)
_INDEX: Final = re.compile(r"[0-9]{1,9}")
ITEM_NAMES: Final = ("name", "type")
"""The fields by which a `Key` selects an item of a list."""


class Key(str):
    """A step to the value of a map, as in ``labels[app]``, or to the list item with that name or type.

    It is equal to a field with the same name, since both select the same value of an object.
    """

    __slots__ = ()


class Wildcard(enum.Enum):
    """A step that stands for every item of a list, or for every value of a map."""

    ANY_ITEM = "[*]"
    ANY_KEY = ".*"


ANY_ITEM: Final = Wildcard.ANY_ITEM
ANY_KEY: Final = Wildcard.ANY_KEY
type PathStep = str | int | Key | Wildcard
"""The name of a field, the index of a list item, a `Key` or a `Wildcard`."""


class FieldPath(tuple[PathStep, ...]):
    """The steps that lead to a field of an object or schema: names and keys as `str`, indexes as `int`, and wildcards.

    It is a tuple, so ``spec.ports[0]`` equals ``("spec", "ports", 0)``. Build one with ``FieldPath() / "spec"``.
    """

    __slots__ = ()

    def __truediv__(self, step: PathStep) -> FieldPath:
        return FieldPath((*self, step))

    @override
    def index(self, position: int) -> FieldPath:  # type: ignore[override]  # It is named after Go's Path.Index.
        """Return this path with a list index appended, as in ``spec.ports[0]``."""
        return FieldPath((*self, position))

    def key(self, key: str) -> FieldPath:
        """Return this path with a map key appended, as in ``metadata.labels[app]``."""
        return FieldPath((*self, Key(key)))

    def join(self, steps: Iterable[PathStep]) -> FieldPath:
        """Return this path with several steps appended."""
        return FieldPath((*self, *steps))

    @overload
    def __getitem__(self, position: SupportsIndex, /) -> PathStep: ...
    @overload
    def __getitem__(self, position: slice, /) -> FieldPath: ...
    @override
    def __getitem__(self, position: SupportsIndex | slice, /) -> PathStep | FieldPath:
        if isinstance(position, slice):
            return FieldPath(tuple.__getitem__(self, position))
        return tuple.__getitem__(self, position)

    @property
    def parent(self) -> FieldPath:
        """The path without its last step. The root is its own parent."""
        return self[:-1]

    def is_within(self, other: tuple[PathStep, ...]) -> bool:
        """Return whether this is the path ``other``, or that of a field inside it."""
        return tuple.__getitem__(self, slice(len(other))) == other

    @override
    def __str__(self) -> str:
        return "".join(map(step_in_message, self)).removeprefix(".")

    @override
    def __repr__(self) -> str:
        return f"FieldPath({format_path(self)!r})"


ROOT: Final = FieldPath()
METADATA: Final = ROOT / "metadata"
SPEC: Final = ROOT / "spec"
STATUS: Final = ROOT / "status"

type LinkedPath = tuple[LinkedPath, str | int] | None
"""A parent and a step. Pruning and validation visit every value of a request, and this needs no call to build."""


def from_links(links: LinkedPath) -> FieldPath:
    """Return the path that a `LinkedPath` stands for."""
    steps = []
    while links is not None:
        links, step = links
        steps.append(step)
    return FieldPath(reversed(steps))


def any_items(path: FieldPath) -> FieldPath:
    """Return a path with `ANY_ITEM` in place of each index."""
    return FieldPath(ANY_ITEM if isinstance(step, int) else step for step in path)


# Text.


class MalformedPath(ValueError):
    """A text is not the path of a field. The message says where it goes wrong."""


def step_in_message(step: PathStep) -> str:
    """Return a step as kube-apiserver writes it, such as ``.ports`` or ``[0]``."""
    if isinstance(step, Wildcard):
        return step.value
    return f"[{step}]" if isinstance(step, int | Key) else f".{step}"


def format_path(path: FieldPath) -> str:
    """Return a text that `parse` reads as the same path, such as ``labels[example.com/tier]``. The root is ``.``."""
    return "".join(map(_format_step, path)).removeprefix(".") or "."


def _format_step(step: PathStep) -> str:
    if not isinstance(step, str):
        return step_in_message(step)
    if step != "*":
        if not isinstance(step, Key) and _NAME.fullmatch(step):
            return f".{step}"
        if _BARE_KEY.fullmatch(step) and not _INDEX.fullmatch(step):
            return f"[{step}]"
    return f"[{json.dumps(step, ensure_ascii=False)}]"


def parse(text: str) -> FieldPath:
    """Return the path for a text such as ``spec.ports[0].name``. Raises `MalformedPath`.

    A key is in brackets, and can be quoted: ``[example.com/tier]``, ``['a b']``, or a JSON string. ``[*]`` is any item,
    and ``.*`` any key. The text may start with a dot, and a dot alone is the root.
    """
    if text == ".":
        return ROOT
    source = text if text.startswith((".", "[")) else f".{text}"
    steps = []
    position = 0
    while position < len(source):
        match = _STEP.match(source, position)
        if match is None:
            raise _malformed(text, source[position:])
        try:
            steps.append(_parse_step(match))
        except json.JSONDecodeError as error:
            raise _malformed(text, match[0]) from error
        position = match.end()
    return FieldPath(steps)


@cache
def parse_constant(text: str) -> FieldPath:
    """`parse` a text from the source code, such as an entry in a table, only once."""
    return parse(text)


def _malformed(text: str, rest: str) -> MalformedPath:
    problem = f"unexpected {rest[-len(text) :]!r}" if text else "it is empty"
    example = "spec.ports[0].name or metadata.labels[example.com/tier]"
    return MalformedPath(f"invalid field path {text!r}: {problem}; expected a path such as {example}")


def _parse_step(match: re.Match[str]) -> PathStep:
    if match["name"]:
        return ANY_KEY if match["name"] == "*" else match["name"]
    if match["json"]:
        return Key(json.loads(match["json"]))
    if match["literal"] is not None:
        return Key(match["literal"])
    if _INDEX.fullmatch(match["bare"]):
        return int(match["bare"])
    return ANY_ITEM if match["bare"] == "*" else Key(match["bare"])


def json_pointer(path: FieldPath) -> str:
    """Return a path of fields and indexes as a JSON Pointer (RFC 6901), such as ``/spec/ports/0``."""
    return "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in path)


def matches(pattern: FieldPath, path: FieldPath) -> bool:
    """Return whether ``path`` is at or below a field that a pattern names.

    In a pattern, ``[*]`` is any one step, ``.*`` is one or more steps, and ``*`` within a name is any text.
    """
    ends = {0}
    for wanted in pattern:
        if wanted is ANY_KEY:
            ends = set(range(min(ends) + 1, len(path) + 1))
        else:
            ends = {end + 1 for end in ends if end < len(path) and _step_matches(wanted, path[end])}
        if not ends:
            return False
    return True


def _step_matches(wanted: PathStep, step: PathStep) -> bool:
    if isinstance(wanted, str) and isinstance(step, str):
        return fnmatchcase(step, wanted.replace("[", "[[]").replace("?", "[?]"))
    return wanted in (ANY_ITEM, step)


# Values.


def get(value: Json, path: FieldPath) -> Json:
    """Return the value at a path, or `ABSENT`. A wildcard selects the first item or key."""
    for step in path:
        position = _position(value, step)
        if position is None:
            return ABSENT
        value = value[position]
    return value


def _position(parent: Json, step: PathStep) -> str | int | None:
    """Return the key or the index that a step selects in a value, or None if there is none."""
    if isinstance(parent, dict):
        if step is ANY_KEY:
            return next(iter(parent), None)
        return step if isinstance(step, str) and step in parent else None
    if not isinstance(parent, list):
        return None
    if isinstance(step, Key):
        named = (index for name in ITEM_NAMES for index, item in enumerate(parent) if get(item, ROOT / name) == step)
        return next(named, None)
    index = 0 if step is ANY_ITEM else step
    return index if isinstance(index, int) and index < len(parent) else None


def replace(value: Json, path: FieldPath, new: Json) -> Json:
    """Return a copy of a value that has ``new`` at a path, or lacks that field if ``new`` is `ABSENT`.

    A parent that is missing or has another type is created, and an item that a list lacks is appended. The copy shares
    all that is not on the path.
    """
    if not path:
        return new
    step = path[0]
    position = _position(value, step)
    if position is None:
        return value if new is ABSENT else _added(value, step, replace(ABSENT, path[1:], new))
    copy = value.copy()
    copy[position] = replace(value[position], path[1:], new)
    if copy[position] is ABSENT:
        del copy[position]
    return copy


def _added(parent: Json, step: PathStep, child: Json) -> Json:
    if isinstance(step, int) or step is ANY_ITEM:
        return [*parent, child] if isinstance(parent, list) else [child]
    fields = parent if isinstance(parent, dict) else {}
    return fields | {"*" if step is ANY_KEY else str(step): child}


def walk(value: Json, path: FieldPath = ROOT) -> Iterator[tuple[FieldPath, Json]]:
    """Yield a value and every value inside it, each after its path and before its own content."""
    yield path, value
    if isinstance(value, dict | list):
        for step, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from walk(child, path / step)


def scalars(value: Json, path: FieldPath = ROOT) -> Iterator[tuple[FieldPath, Json]]:
    """Yield each string, number and Boolean in a value, after its path."""
    return (entry for entry in walk(value, path) if not isinstance(entry[1], dict | list | None))
