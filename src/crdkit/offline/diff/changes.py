"""The results of comparing CRDs."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from crdkit.meta.types import Json, JsonObject
from crdkit.offline.samples.hints import Hints
from crdkit.offline.samples.nodes import SchemaPath


class Verdict(enum.StrEnum):
    """The effect of a change on clients, from worst to best."""

    BREAKING = "breaking"
    REVIEW = "review"
    COMPATIBLE = "compatible"

    @classmethod
    def worst(cls, verdicts: Iterable[Verdict]) -> Verdict:
        """Return the worst verdict, or `COMPATIBLE` if there are none."""
        return min(verdicts, key=list(cls).index, default=cls.COMPATIBLE)


@dataclass(frozen=True)
class Proof:
    """A write of ``example`` that the old CRD accepts, and the ``outcome`` under the new one.

    The write is a create, or an update of ``old_object`` through ``subresource``.
    """

    example: JsonObject
    outcome: str
    old_object: JsonObject | None = None
    subresource: str = ""


@dataclass(frozen=True)
class Change:
    """One change to a CRD. ``path`` is a field of the custom resources in ``version``, or else of the CRD itself."""

    crd: str
    version: str | None
    path: str
    verdict: Verdict
    message: str
    proof: Proof | None = None

    def as_json(self) -> JsonObject:
        """Return the change as ``crdkit diff -o json`` prints it."""
        result: JsonObject = {
            "crd": self.crd,
            "version": self.version,
            "path": self.path,
            "verdict": self.verdict.value,
            "message": self.message,
            "example": self.proof and self.proof.example,
        }
        if proof := self.proof:
            details = {"outcome": proof.outcome, "oldObject": proof.old_object, "subresource": proof.subresource}
            result |= {name: value for name, value in details.items() if value}
        return result


@dataclass(frozen=True)
class Probe:
    """Directions for finding a value at ``path`` that proves a change breaking.

    ``violates(value, old_value)`` selects values that this change rejects, so that a proof is not credited to the
    wrong change. Without it, the value is expected to be pruned. ``values`` and collections of ``size`` elements are
    tried first. A ``transition`` needs an update.
    """

    path: SchemaPath
    violates: Callable[[Json, Json], bool] | None = None
    hints: Hints = field(default_factory=Hints)
    values: Sequence[Json] = ()
    size: int | None = None
    transition: bool = False
    attempts: int = 500


@dataclass(frozen=True)
class Difference:
    """A difference between two schemas.

    It is classified as ``verdict`` unless ``probe`` produces an example object that proves it breaking.
    """

    path: SchemaPath
    verdict: Verdict
    message: str
    probe: Probe | None = None


def compatible_if(safe: object) -> Verdict:
    """Return `COMPATIBLE` if ``safe`` is true, and otherwise `REVIEW`."""
    return Verdict.COMPATIBLE if safe else Verdict.REVIEW
