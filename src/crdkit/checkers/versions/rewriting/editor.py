"""Changes the value of one YAML document, and keeps the text of every part that stays the same.

A field that is certainly renamed or moved takes its text and its comments along. The comments of any other removed
field stay where it was, each on a line of its own with the field's name. A library that parses and writes the whole
document would indent and fold it anew, and would delete the comments above a field together with the field before it.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import pairwise, zip_longest
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal, fingerprint
from crdkit.checkers.versions.rewriting import style
from crdkit.checkers.versions.rewriting.counterparts import Counterparts, child, same_positions
from crdkit.checkers.versions.rewriting.nodes import Entry, Layout, Node


class _Change(NamedTuple):
    """The edit of one field or item. A new one has no ``entry``, and ``new`` is `ABSENT` for a removed one."""

    entry: Entry | None
    key: str | int
    old: Json
    new: Json


def edit(text: str, old: JsonObject, new: JsonObject, *, is_json: bool, keeps_aliases: bool) -> str:
    """Return the text of a document with the value ``new`` in place of ``old``. Raises `yaml.YAMLError`.

    An alias changes with its anchor, so the caller must check the result. Without ``keeps_aliases``, each alias is
    replaced by its value.
    """
    layout = Layout(text)
    editor = _Editor(layout, Counterparts(old, new), is_json=is_json, keeps_aliases=keeps_aliases)
    return text[: layout.root.start] + editor.document(old, new) + text[layout.root.end :]


class _Editor:
    def __init__(self, layout: Layout, counterparts: Counterparts, *, is_json: bool, keeps_aliases: bool) -> None:
        self._layout, self._text = layout, layout.text
        self._counterparts = counterparts
        self._is_json, self._keeps_aliases = is_json, keeps_aliases
        self._offsets = {dict: style.mapping_offset(layout.text), list: style.list_offset(layout.text)}
        self._removed: list[tuple[Entry, Json]] = []
        self._movable: defaultdict[tuple[str | int, bytes | None], list[Entry]] = defaultdict(list)
        self._moved: list[Entry] = []

    def document(self, old: JsonObject, new: JsonObject) -> str:
        """Return the new text of the root node.

        That takes up to three passes: to find the removed fields, to find which of them have only moved, and to leave
        out the comments that have moved with those.
        """
        root = self._layout.root
        text = self._collection(root, old, new)
        removed = list(self._removed)
        for _ in range(2 if removed else 0):
            self._movable.clear()
            for entry, value in removed:
                self._offer(entry, value)
            text = self._collection(root, old, new)
        return text

    def _offer(self, entry: Entry, value: Json) -> None:
        """Let a removed entry in block style, and each one inside it, be reused elsewhere."""
        is_certain = not self._has_comments(entry) or self._counterparts.is_unique(entry.key, value)
        if is_certain and (self._keeps_aliases or not entry.value.has_alias):
            self._movable[entry.key, fingerprint(value)].append(entry)
        for inner in () if entry.value.is_flow else entry.value.entries:
            self._offer(inner, child(value, inner.key))

    def _has_comments(self, entry: Entry) -> bool:
        return bool(self._layout.comments_in(entry.head, entry.end))

    def _collection(self, node: Node, old: Json, new: Json) -> str:
        """Return the new text of a mapping or a list, which has entries both before and afterwards."""
        column = self._layout.column(node.entries[0].start)
        prefix = self._text[node.entries[0].start - column : node.entries[0].start]
        newline = "\n" + (prefix if prefix.isspace() else " " * column)  # JSON may be indented with tabs.
        changes = self._fields(node, old, new) if node.kind is dict else list(self._items(node, old, new))
        opening, *between, closing = self._separators(node, changes, newline)
        gaps = self._gaps(node, between, newline)
        last = max(index for index, change in enumerate(changes) if change.new is not ABSENT)
        pieces: list[str] = []
        for index, change in enumerate(changes):
            gap = gaps.get(change.entry.start if change.entry else -1, gaps[-1])
            text = None if change.new is ABSENT else self._entry(change, column, is_flow=node.is_flow)
            if text is None:
                gap += "".join(comment + newline for comment in self._remove(node, change))
            if change.new is not ABSENT:
                text = text or self._new_entry(change.key, change.new, column, is_flow=node.is_flow)
                pieces.append(gap + text + ("," if node.is_flow and index < last else ""))
            elif "#" in gap:
                pieces.append(gap.rstrip() + (newline if node.is_flow else ""))
        return opening + _join([*pieces, closing]).lstrip()

    def _separators(self, node: Node, changes: list[_Change], newline: str) -> list[str]:
        """Return the text before, between and after the entries, without the commas between them.

        Its comments get names if they might end up next to another entry. In flow style, any change can cause that.
        """
        starts = [node.start, *(entry.end for entry in node.entries)]
        ends = [*(entry.head for entry in node.entries), node.end]
        is_rearranged = node.is_flow and not all(map(_stays_in_place, changes))
        removed = {change.key for change in changes if change.new is ABSENT}
        texts = []
        for index, (start, end) in enumerate(zip(starts, ends, strict=True)):
            text, position = "", start
            for comment in self._layout.comments_in(start, end):
                if is_rearranged or removed.intersection(self._layout.subject(node, comment.start())):
                    text += self._text[position : comment.start()].rstrip() + newline + self._named(node, comment)
                    position = comment.end()
            text += self._text[position:end]
            texts.append(text.replace(",", "", 1) if node.is_flow and 0 < index < len(node.entries) else text)
        return texts

    def _gaps(self, node: Node, between: list[str], newline: str) -> dict[int, str]:
        """Return the white space and the comments before each entry, by its start. -1 has those for a new entry."""
        is_one_line = node.is_flow and "\n" not in self._text[node.start : node.entries[-1].start]
        gaps = {entry.start: gap for entry, gap in zip(node.entries[1:], between, strict=True)}
        return gaps | {-1: " " if is_one_line else newline}

    def _named(self, node: Node, comment: re.Match[str]) -> str:
        """Return a comment with the path from a node to the entry that it is about."""
        keys = self._layout.subject(node, comment.start())
        path = "".join(f"[{key}]" if isinstance(key, int) else f".{style.inline(key)}" for key in keys)
        return f"# {path.removeprefix('.')}: {comment[0][1:].strip()}".rstrip() if keys else comment[0]

    def _entry(self, change: _Change, column: int, *, is_flow: bool) -> str | None:
        """Return the text of an entry with its new key and value, or None if it has to be written anew."""
        entry, text = change.entry, self._text
        if entry is None or (value := self._value(entry.value, change, column, is_flow=is_flow)) is None:
            return None
        is_renamed = isinstance(change.key, str) and change.key != entry.key
        key = style.inline(change.key, is_json=self._is_json) if is_renamed else text[entry.start : entry.key_end]
        before, after = text[entry.key_end : entry.value.start], text[entry.value.end : entry.end]
        return text[entry.head : entry.start] + key + before + value + after

    def _value(self, node: Node, change: _Change, column: int, *, is_flow: bool) -> str | None:
        old, new, text = change.old, change.new, self._text[node.start : node.end]
        if deep_equal(old, new) and (self._keeps_aliases or not node.has_alias):
            return text
        if self._keeps_aliases and node.has_alias and node.kind is None:  # Its anchor may change in the same way.
            return text
        if node.entries and type(new) is node.kind and new:
            return self._collection(node, old, new)
        if not text or node.entries or (isinstance(new, dict | list) and new and not is_flow):
            return None
        if is_flow or (isinstance(new, str) and "\n" not in new and text.startswith('"')):
            return style.inline(new, is_json=self._is_json or text.startswith('"'))
        scalar = style.shifted(style.block_scalar(new), column)
        return None if "\n" in scalar else scalar  # A comment after the old value would become part of a longer one.

    def _remove(self, node: Node, change: _Change) -> list[str]:
        """Note that the text of an entry is removed, and return those of its comments that have not moved."""
        if (entry := change.entry) is None:
            return []
        if not node.is_flow:
            self._removed.append((entry, change.old))
        return [
            self._named(node, comment)
            for comment in self._layout.comments_in(entry.head, entry.end)
            if not any(moved.head <= comment.start() < moved.end for moved in self._moved)
        ]

    def _new_entry(self, key: str | int, value: Json, column: int, *, is_flow: bool = False) -> str:
        if is_flow:
            name = f"{style.inline(key, is_json=self._is_json)}: " if isinstance(key, str) else ""
            return name + style.inline(value, is_json=self._is_json)
        if candidates := self._movable.get((key, fingerprint(value))):
            self._moved.append(entry := candidates.pop(0))
            return style.shifted(self._text[entry.head : entry.end], column - self._layout.column(entry.start))
        start = f"{style.inline(key)}:" if isinstance(key, str) else "-"
        if not (isinstance(value, dict | list) and value):
            return f"{start} {style.shifted(style.block_scalar(value), column)}"
        inner = column + (self._offsets[type(value)] if isinstance(key, str) else len("- "))
        newline = "\n" + " " * inner
        children = value.items() if isinstance(value, dict) else enumerate(value)
        lines = newline.join(self._new_entry(name, item, inner) for name, item in children)
        return start + (newline if isinstance(key, str) else " ") + lines

    def _fields(self, node: Node, old: Json, new: JsonObject) -> list[_Change]:
        """Pair the fields of a mapping with the new ones. Added fields take the place of the first removed one."""
        is_merged = self._keeps_aliases and any(entry.key == "<<" for entry in node.entries)
        written = {entry.key for entry in node.entries}
        added = {
            key: value
            for key, value in new.items()
            if key not in written and not (is_merged and deep_equal(child(old, key), value))
        }
        changes = []
        for entry in node.entries:
            key, before, after = entry.key, child(old, entry.key), child(new, entry.key)
            if is_merged and key == "<<":
                before = after = None
            elif after is ABSENT and (name := self._new_name(entry, before, added)) is not None:
                key, after = name, added.pop(name)
            changes.append(_Change(entry, key, before, after))
        place = next((index + 1 for index, change in enumerate(changes) if change.new is ABSENT), len(changes))
        changes[place:place] = [_Change(None, key, ABSENT, value) for key, value in added.items()]
        return changes

    def _new_name(self, entry: Entry, value: Json, added: JsonObject) -> str | None:
        """Return the name of the added field that continues a removed one. Without comments, a guess does no harm."""
        if self._has_comments(entry):
            added = {name: other for name, other in added.items() if self._counterparts.is_renamed(value, other)}
        equal = (name for name, other in added.items() if deep_equal(value, other))
        similar = (name for name, other in added.items() if _is_similar(value, other))
        return next(equal, None) or next(similar, None)

    def _items(self, node: Node, old: Json, new: list[Json]) -> Iterator[_Change]:
        """Pair the items of a list with the new ones: equal items with each other, and those between them in order."""
        before = [child(old, entry.key) for entry in node.entries]
        matcher = SequenceMatcher(None, list(map(fingerprint, before)), list(map(fingerprint, new)), autojunk=False)
        pairs = [
            pair
            for _, old_start, old_end, new_start, new_end in matcher.get_opcodes()
            for pair in zip_longest(range(old_start, old_end), range(new_start, new_end))
        ]
        certain = same_positions(before, new, [pair for pair in pairs if None not in pair])
        for source, target in pairs:
            after, is_paired = ABSENT if target is None else new[target], False
            if source is not None:
                entry = node.entries[source]
                is_paired = source in certain or deep_equal(before[source], after) or not self._has_comments(entry)
                yield _Change(entry, source, before[source], after if is_paired else ABSENT)
            if target is not None and not is_paired:
                yield _Change(None, target, ABSENT, after)


def _join(pieces: list[str]) -> str:
    """Concatenate texts. The line break after a comment is left out if the next text starts with one anyway."""
    return "".join(
        piece.rstrip() if following.startswith("\n") and "\n" in piece[len(piece.rstrip()) :] else piece
        for piece, following in pairwise([*pieces, ""])
    )


def _stays_in_place(change: _Change) -> bool:
    if change.entry is None or change.new is ABSENT:
        return False
    return change.key == change.entry.key if isinstance(change.key, str) else deep_equal(change.old, change.new)


def _is_similar(value: Json, other: Json) -> bool:
    """Return whether two mappings share a key, or two lists a scalar."""
    if isinstance(value, list) and isinstance(other, list):
        return not {item for _, item in paths.scalars(value)}.isdisjoint(item for _, item in paths.scalars(other))
    return isinstance(value, dict) and isinstance(other, dict) and not value.keys().isdisjoint(other)
