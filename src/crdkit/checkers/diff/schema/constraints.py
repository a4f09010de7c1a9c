"""Compares the schema keywords that restrict a value: bounds, pattern, format, enum, allOf, anyOf, oneOf and not.

Each changed keyword gives a `Difference`. It is *safe*, and so compatible, if every value that the old schema accepted
also meets the new keyword. A value has to meet each keyword separately, so checking them one at a time is sound. A
difference that is not known to be safe gets a `Probe`, which guides the search for a value that it rejects.

The *junctors* are allOf, anyOf, oneOf and not, and their subschemas are *branches*.
"""

import hashlib
import json
import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apiextensions.schema.formats.recognized import is_recognized
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.diff.changes import Difference, Probe, Verdict, compatible_if
from crdkit.checkers.diff.expressions.patterns import check_inclusion
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node

_SIZES: Final = {
    "min_length": ("minLength", "string"),
    "max_length": ("maxLength", "string"),
    "min_items": ("minItems", "array"),
    "max_items": ("maxItems", "array"),
    "min_properties": ("minProperties", "object"),
    "max_properties": ("maxProperties", "object"),
}
"""The limits on a size, each with its keyword and the only type to which it applies."""
_JUNCTORS: Final = {"all_of": "allOf", "any_of": "anyOf", "one_of": "oneOf", "not_": "not"}
_UNRESTRICTED_FORMATS: Final = ("int64", "double", "password")
"""The formats that reject no value of their type."""
_FORMAT_LENGTHS: Final = {
    "bsonobjectid": (24, 24),
    "date": (10, 10),
    "ssn": (11, 11),
    **dict.fromkeys(("uuid", "uuid3", "uuid4", "uuid5"), (32, 36)),
}
"""The least and the greatest length of a valid string in each format. A UUID may omit its four hyphens."""
_MAX_SHOWN_LENGTH: Final = 120
"""Where a value in a message is cut, to keep it readable. A `_digest` stands for the rest."""


def describe(keyword: str, old: Json, new: Json) -> str:
    """Describe a change in words, such as ``maxLength changed from 5 to 3``. None and `ABSENT` mean not set."""
    if old is None or old is ABSENT:
        return f"{keyword} {show(new)} added"
    if new is None or new is ABSENT:
        return f"{keyword} {show(old)} removed"
    return f"{keyword} changed from {show(old)} to {show(new)}"


def show(value: Json) -> str:
    """Format a value as JSON, shortened to fit in a message.

    Unlike `comparison.show`, it puts spaces between items, since it mostly shows enums within a sentence.
    """
    shown = json.dumps(value, ensure_ascii=False, sort_keys=True)
    return shown if len(shown) <= _MAX_SHOWN_LENGTH else f"{shown[:_MAX_SHOWN_LENGTH]}... {_digest(shown)}"


def _digest(text: str) -> str:
    """Return a short hash of a text that a message leaves out.

    Baselines and report entries identify a change by its message. Without the hash, two long patterns that differ only
    at the end would count as the same change.
    """
    return f"(digest {hashlib.sha256(text.encode(errors='replace')).hexdigest()[:8]})"


@record
class Constraints:
    """Compares one field's bounds, pattern, format, enum and similar keywords between an old and a new schema."""

    old: Node
    new: Node
    path: FieldPath

    def differences(self) -> Iterator[Difference]:
        """Yield a difference for each changed keyword."""
        for compare in (self._sizes, self._numbers, self._pattern, self._format, self._enum, self._junctors):
            yield from compare(self.old.schema, self.new.schema)

    def _difference(
        self, message: str, *attributes: str, safe: bool, values: Sequence[Json] = (), size: int | None = None
    ) -> Difference:
        """Build the `Difference` for a change to the keywords named in ``attributes``, such as ``max_length``.

        Set ``safe`` if every value that was valid stays valid. For a boolean or an enum, ``safe`` is ignored and every
        old value is tested instead. Gateway API 1.5 replaced an enum of BackendTLSPolicy with a pattern and length
        limits, which is safe because the enum's one value meets them.

        ``values`` and ``size`` suggest values, and a length, that could prove the change breaking. For example, a
        ``size`` of 4 suits a maxLength lowered from 5 to 3. The probe looks for a value that this change alone rejects,
        so that the example does not show another change to the same field.
        """
        keywords = {name: getattr(self.new.schema, name) for name in attributes}
        changed = self.old.replace(validations=(), **keywords)
        if self.old.finite_values:
            safe = all(map(changed.accepts, filter(self.old.accepts, self.old.finite_values)))
        probe = Probe(
            self.path,
            lambda candidate, _: not changed.accepts(candidate) and not self.new.accepts(candidate),
            Hints.of(changed.schema, self.old.schema),
            values=values,
            size=size,
        )
        # Numbers are probed even if the change looks safe: a bound that does not fit the format, such as a maximum
        # of 2**40 with int32, makes the server reject every value.
        is_number = self.old.schema.type in ("integer", "number")
        return Difference(self.path, compatible_if(safe), message, probe if is_number or not safe else None)

    def _sizes(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield the changes to the limits on a length, a number of items or a number of properties.

        A limit is safe if it is removed or loosened, if the old schema implied it, or if it does not apply to the
        field's type, like maxItems on a string.
        """
        for attribute, (keyword, type_) in _SIZES.items():
            before, after = getattr(old, attribute), getattr(new, attribute)
            if before == after:
                continue
            is_minimum = attribute.startswith("min")
            safe = (
                after is None
                or old.type not in (type_, "")
                or (after <= (before or 0) if is_minimum else before is not None and after >= before)
                or self._size_is_implied(attribute, after)
            )
            step_outside = -1 if is_minimum else 1
            size = None if safe else after + step_outside
            yield self._difference(describe(keyword, before, after), attribute, safe=safe, size=size)

    def _size_is_implied(self, attribute: str, limit: int) -> bool:
        """Return whether the old schema already enforced the new size limit ``attribute`` in another way.

        - The format fixes the length: a ``date`` has 10 characters.
        - ``minLength: 1`` only rejects the empty string, which the old schema may reject with the rule ``self != ''``.
        - The pattern limits the length: ``^[a-z]{1,5}$`` implies ``maxLength: 5``.
        - An object with two required fields has ``minProperties: 2``.
        - An object that declares two fields and prunes all others has ``maxProperties: 2``.
        - A set has no duplicates, so a set of an enum with two values has ``maxItems: 2``, unless it can hold a null.
        """
        old = self.old
        if (
            old.schema.type == "string"
            and (lengths := _FORMAT_LENGTHS.get(old.schema.format))
            and (limit <= lengths[0] if attribute == "min_length" else limit >= lengths[1])
        ):
            return True
        match attribute:
            case "min_length" if limit == 1:
                return not old.accepts("")
            case "min_length" | "max_length" if old.schema.pattern:
                count = f"{limit}," if attribute == "min_length" else f"0,{limit}"
                return check_inclusion(old.schema.pattern, rf"^[\s\S]{{{count}}}$").proven
            case "min_properties":
                return limit <= len(set(old.schema.required))
            case "max_properties":
                return old.values is None and limit >= len(old.properties)
            case "max_items" if old.schema.list_type == "set" and old.items:
                return 0 < len(old.items.finite_values) <= limit and not old.items.schema.nullable
        return False

    def _numbers(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield the changes to minimum, maximum and multipleOf. All are safe for a field that cannot be a number.

        A bound is safe if it is at least as loose as before. multipleOf is safe if it is removed, or if the field is an
        integer and the new factor is a positive whole divisor of the old one: each multiple of 6 is a multiple of 3.
        For floating-point numbers, rounding makes that argument unreliable.
        """
        ignored = old.type not in ("integer", "number", "")
        for name, sign in (("minimum", -1), ("maximum", 1)):
            attributes = name, f"exclusive_{name}"
            before, after = ([getattr(schema, attribute) for attribute in attributes] for schema in (old, new))
            if before != after:
                keywords = zip((name, f"exclusive{name.title()}"), before, after, strict=True)
                message = ", ".join(describe(*keyword) for keyword in keywords if keyword[1] != keyword[2])
                safe = ignored or _looseness(old, sign, *after) >= _looseness(old, sign, *before)
                yield self._difference(message, *attributes, "format", safe=safe)
        if old.multiple_of != new.multiple_of:
            step, factor = old.multiple_of or 1, new.multiple_of
            safe = (
                ignored
                or factor is None
                or (old.type == "integer" and factor >= 1 and step % factor == factor % 1 == 0)
            )
            yield self._difference(describe("multipleOf", old.multiple_of, factor), "multiple_of", safe=safe)

    def _pattern(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield a change to the pattern. It is safe if the new pattern matches every string that the old pattern did.

        A counterexample below the old minLength was never valid, so the comparison is repeated for longer strings.
        """
        if old.pattern != new.pattern:
            proven, counterexample = check_inclusion(old.pattern, new.pattern)
            if counterexample is not None and len(counterexample) < (length := old.min_length or 0):
                proven, counterexample = check_inclusion(old.pattern, new.pattern, min_length=length)
            safe = proven or not new.pattern or old.type not in ("string", "")
            message = describe("pattern", old.pattern or None, new.pattern or None)
            values = [] if counterexample is None else [counterexample]
            yield self._difference(message, "pattern", safe=safe, values=values)

    def _format(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield a change to the format.

        The new format is safe if it rejects nothing, or if the server does not recognize it and so ignores it.
        ``int32`` is also safe if the old minimum and maximum both fit in 32 bits.
        """
        if old.format != new.format:
            bounded = all(bound is not None and -(2**31) <= bound < 2**31 for bound in (old.minimum, old.maximum))
            safe = (
                new.format in _UNRESTRICTED_FORMATS
                or not any(is_recognized(new.format, type_, self.new.kube) for type_ in (new.type, ""))
                or (new.format == "int32" and bounded)
            )
            yield self._difference(describe("format", old.format or None, new.format or None), "format", safe=safe)

    def _enum(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield the values that an enum loses and gains, or the addition or removal of the whole enum."""
        removed = _missing_values(old.enum, new.enum)
        added = _missing_values(new.enum, old.enum)
        if removed and new.enum:
            yield self._difference(describe("enum values", removed, None), "enum", safe=False)
        if added and old.enum:
            yield Difference(self.path, Verdict.COMPATIBLE, describe("enum values", None, added))
        if bool(old.enum) != bool(new.enum):
            yield self._difference(describe("enum", removed or None, added or None), "enum", safe=not new.enum)

    def _junctors(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield the changes to allOf, anyOf, oneOf and not. Removing one of these keywords is always safe."""
        for attribute, keyword in _JUNCTORS.items():
            before, after = getattr(old, attribute), getattr(new, attribute)
            if before != after:
                message = f"{keyword} {'changed' if before else 'added'}" if after else f"{keyword} removed"
                safe = not after or self._junctor_is_looser(keyword)
                if not safe:
                    message += f" {_digest(repr(after))}"
                yield self._difference(message, attribute, safe=safe)

    def _junctor_is_looser(self, keyword: str) -> bool:
        """Return whether every value that the old schema accepted meets the new junctor ``keyword``.

        - allOf: each branch was already in the old allOf, or always matches.
        - anyOf: a branch always matches, or all old alternatives are still there, so the one that a value matched is
          too. The old alternatives are the branches of anyOf or oneOf, or the two types of an int-or-string.
        - oneOf: an added branch can break a value by matching as well. So the branches that can match must be the same
          as before, or be a single branch that always matches.
        - not: its branch can never match, as when it requires a field that the old schema pruned.
        """
        old, new = self.old.schema, self.new.schema
        match keyword:
            case "allOf":
                return all(branch in old.all_of or self._always_matches(branch) for branch in new.all_of)
            case "anyOf":
                types = [Structural(type="integer"), Structural(type="string")] if old.int_or_string else []
                branches = old.any_of or old.one_of or types
                extended = bool(branches) and all(branch in new.any_of for branch in branches)
                return extended or any(map(self._always_matches, new.any_of))
            case "oneOf":
                before, after = self._possible_branches(old.one_of), self._possible_branches(new.one_of)
                same = bool(before) and sorted(map(repr, before)) == sorted(map(repr, after))
                return same or (len(after) == 1 and self._always_matches(after[0]))
        return new.not_ is not None and not self._possible_branches((new.not_,))

    def _always_matches(self, branch: Structural) -> bool:
        """Return whether a branch demands only a type and required fields that the old schema demanded too."""
        old = self.old.schema
        only_requires = replace(branch, required=(), type="") == Structural()
        return only_requires and branch.type in ("", old.type) and set(branch.required) <= set(old.required)

    def _possible_branches(self, branches: tuple[Structural, ...]) -> tuple[Structural, ...]:
        """Return the branches of a junctor without those that no existing object can match.

        For example, ``required: [x]`` cannot match if the old schema pruned ``x``. So adding a field ``x`` together
        with its own branch of a oneOf is safe. Branches nested in ``not: {anyOf: [...]}`` are filtered in the same way.
        """
        if self.old.schema.type != "object":
            return branches
        possible = []
        for branch in branches:
            if not all(map(self.old.child, branch.required)):
                continue
            if branch.not_ and (excluded := self._possible_branches(branch.not_.any_of)):
                possible.append(replace(branch, not_=replace(branch.not_, any_of=excluded)))
            else:
                possible.append(branch)
        return tuple(possible)


def _looseness(schema: Structural, sign: int, bound: float | None, exclusive: bool) -> tuple[float, bool]:
    """Return a sort key for a numeric bound, such that a bound which allows more values compares as greater.

    ``sign`` is 1 for a maximum and -1 for a minimum. A ``bound`` of None means no limit.
    """
    if bound is None:
        return math.inf, True
    if schema.type == "integer":  # For integers, < 5 is the same as <= 4.
        return sign * int(bound) - (1 if exclusive else 0), True
    return sign * bound, not exclusive


def _missing_values(values: Sequence[Json], others: Sequence[Json]) -> list[Json]:
    """Return the ``values`` of one enum that are not among the values ``others`` of another enum."""
    spellings = set(map(repr, others))  # A fast first test, since `deep_equal` on all pairs is slow.
    candidates = (value for value in values if repr(value) not in spellings)
    return [value for value in candidates if not any(deep_equal(value, other) for other in others)]
