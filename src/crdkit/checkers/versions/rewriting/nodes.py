"""Finds where each value, field and comment is in the text of a YAML document. Positions count characters."""

import re
from bisect import bisect_left
from collections.abc import Iterator
from typing import Any, Final, NamedTuple

import yaml as pyyaml

from crdkit.apimachinery.gocompat.yaml.scalars import resolve

_Parser: Any = getattr(pyyaml, "CSafeLoader", pyyaml.SafeLoader)
_BEFORE_DASH: Final = re.compile(r"(?:\s|#.*|[&!]\S*)*+")
"""Matches the white space, comments, anchor and tag that can precede the dash of a list item."""
_COMMENT: Final = re.compile(r"#.*")


class Entry(NamedTuple):
    """A field of a mapping, or an item of a list, whose ``key`` is then its index."""

    key: str | int
    head: int
    """The start of the comment lines directly above the entry, or else ``start``."""
    start: int
    key_end: int
    """The end of the key, or of an item's dash."""
    value: Node
    end: int
    """The end of the value. In block style, it is the end of the value's last line, which may have a comment."""


class Node(NamedTuple):
    """A value. ``kind`` is `dict` or `list`, or None for a scalar or an alias."""

    start: int
    end: int
    kind: type | None = None
    entries: tuple[Entry, ...] = ()
    is_flow: bool = False
    has_alias: bool = False


class Layout:
    """The ``root`` node of a document whose lines end with line feeds. Raises `yaml.YAMLError`."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._scalars: list[tuple[int, int]] = []
        events = pyyaml.parse(text, _Parser)
        self._events = (event for event in events if isinstance(event, pyyaml.NodeEvent | pyyaml.CollectionEndEvent))
        self.root = self._node(next(self._events))
        self.comments = list(self._comments())

    def column(self, position: int) -> int:
        """Return the number of characters before a position in its line."""
        return position - self.text.rfind("\n", 0, position) - 1

    def comments_in(self, start: int, end: int) -> list[re.Match[str]]:
        """Return the comments that start between two positions."""
        first, last = (bisect_left(self.comments, limit, key=re.Match.start) for limit in (start, end))
        return self.comments[first:last]

    def starts_line(self, position: int) -> bool:
        """Return whether only white space precedes a position in its line."""
        return not self.text[position - self.column(position) : position].strip()

    def subject(self, node: Node, position: int) -> list[str | int]:
        """Return the keys that lead from a node to the innermost entry that the comment at a position is about."""
        entry = next((entry for entry in node.entries if entry.head <= position < entry.end), None)
        if entry:
            return [entry.key, *self.subject(entry.value, position)]
        if not (node.entries and node.start <= position < node.end):
            return []
        # Between entries, a comment is about the previous one if it ends that line, or is indented like its content.
        is_deeper = not node.is_flow and self.column(position) > self.column(node.entries[0].start)
        if self.starts_line(position) and not is_deeper:
            return [entry.key for entry in node.entries if entry.start > position][:1]
        return [entry.key for entry in node.entries if entry.end <= position][-1:]

    def _node(self, event: Any) -> Node:
        start = event.start_mark.index
        if not isinstance(event, pyyaml.CollectionStartEvent):
            end = start + len(self.text[start : event.end_mark.index].rstrip(" \n"))  # A block scalar has line ends.
            self._scalars.append((start, end))
            return Node(start, end, has_alias=isinstance(event, pyyaml.AliasEvent))
        kind = dict if isinstance(event, pyyaml.MappingStartEvent) else list
        is_flow = bool(event.flow_style)
        entries: list[Entry] = []
        while not isinstance(child := next(self._events), pyyaml.CollectionEndEvent):
            entries.append(self._entry(child, kind, entries, start, is_flow=is_flow))
        has_alias = any(entry.value.has_alias for entry in entries)
        end = child.end_mark.index if is_flow else entries[-1].end  # type: ignore[union-attr]
        return Node(start if is_flow else min(start, entries[0].head), end, kind, tuple(entries), is_flow, has_alias)

    def _entry(self, event: Any, kind: type, earlier: list[Entry], parent: int, *, is_flow: bool) -> Entry:
        key: str | int = len(earlier)
        start = key_end = event.start_mark.index
        if kind is dict:
            key, key_end = _field_name(event), self._node(event).end
            event = next(self._events)
        elif not is_flow:
            skipped = _BEFORE_DASH.match(self.text, earlier[-1].end if earlier else parent)
            assert skipped
            start, key_end = skipped.end(), skipped.end() + 1
        head = start if is_flow else self._head(start, key_end)
        value = self._node(event)
        line_end = self.text.find("\n", value.end)
        end = value.end if is_flow else len(self.text) if line_end < 0 else line_end
        return Entry(key, head, start, key_end, value, end)

    def _head(self, start: int, key_end: int) -> int:
        """Return where the comment lines begin that are directly above a key or a dash, and in the same column."""
        indent = " " * self.column(start)
        line = start - len(indent)
        if self.text[line:start] != indent:
            return start
        # A line of a block scalar can look like a comment.
        limit = next((end for _, end in reversed(self._scalars) if end < key_end), 0)
        while line > limit:
            above = line - 1 - self.column(line - 1)
            if above < limit or not self.text.startswith(f"{indent}#", above):
                break
            line = above
        return line + len(indent)

    def _comments(self) -> Iterator[re.Match[str]]:
        position = 0
        for start, end in (*self._scalars, (len(self.text), 0)):
            yield from _COMMENT.finditer(self.text, position, start)
            position = end


def _field_name(event: Any) -> str:
    """Return the name that kubectl gives a key. Under YAML 1.1, that is "true" for an unquoted ``y``."""
    name = str(getattr(event, "value", ""))
    value = name if getattr(event, "style", None) else resolve(name)
    return str(value).lower() if isinstance(value, int) else name
