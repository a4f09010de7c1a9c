"""The data types of ``crdkit diff``: changes, their verdicts, and the examples that prove them breaking.

Comparing two schemas gives a `Difference` for each changed keyword. Its `Probe` guides the search for a `Proof`. The
difference and the result of that search become a `CRDChange`, which is what the report shows.
"""

import enum
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta.paths import SPEC, FieldPath, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.cel_terms import Term
from crdkit.checkers.samples.hints import Hints

_VERSIONS: Final = SPEC / "versions"


class Verdict(enum.StrEnum):
    """How a CRD change affects existing clients: it breaks them, needs a person's review, or is compatible."""

    BREAKING = "breaking"
    REVIEW = "review"
    COMPATIBLE = "compatible"

    @classmethod
    def worst(cls, verdicts: Iterable[Verdict]) -> Verdict:
        """Return the worst verdict, or `COMPATIBLE` if there are none."""
        return min(verdicts, key=list(cls).index, default=cls.COMPATIBLE)


class Aspect(enum.Enum):
    """The part of a field's schema that a change is about.

    ``ADDITION`` and ``REMOVAL`` are about the field itself. ``TOPOLOGY`` is the list type, the list map keys or the map
    type. ``CONSTRAINT`` covers all remaining keywords, such as bounds, patterns and CEL rules.
    """

    ADDITION = enum.auto()
    REMOVAL = enum.auto()
    REQUIRED = enum.auto()
    DEFAULT = enum.auto()
    TYPE = enum.auto()
    TOPOLOGY = enum.auto()
    NULLABLE = enum.auto()
    CONSTRAINT = enum.auto()


@record
class Proof:
    """Evidence that a CRD change is breaking: an ``example`` that works with the old CRD and not with the new CRD.

    ``outcome`` says how the new CRD rejects or prunes the example. If ``old_object`` is set, the example is an update
    of that object. ``subresource`` is the subresource to which the example is sent, if any.
    """

    example: JsonObject
    outcome: str
    old_object: JsonObject | None = None
    subresource: str = ""
    contrast: str = "before, now"
    """The words between "Accepted" and the ``outcome``. They differ if the example compares two versions of one CRD."""


@record
class CRDChange:
    """One difference between two revisions of a CRD, with its verdict, as ``crdkit diff`` reports it.

    For a schema change, ``path`` is a field of the custom resources in ``version``. Otherwise ``version`` is None,
    and ``path`` is a field of the CRD itself, such as ``spec.scope``.
    """

    crd: str
    version: str | None
    path: FieldPath
    verdict: Verdict
    message: str
    proof: Proof | None = None
    undecided: bool = False
    """Whether the change needs review only because it was neither proven breaking nor shown to be safe."""
    kubernetes_type: str = ""
    """The embedded Kubernetes type that the change only follows, such as ``core.v1.Container``, if any."""
    aspect: Aspect = Aspect.CONSTRAINT
    fails_apply: bool = False
    """Whether server-side apply can fail for a whole object, even for a client that does not use the field."""

    @property
    def affected_version(self) -> str | None:
        """The version whose schema or settings changed, or None for a change to the CRD as a whole.

        ``--ignore-version`` matches it, so that it also covers a setting such as ``spec.versions[v1].subresources``.
        """
        if not self.version and self.path.parent.is_within(_VERSIONS):
            return str(self.path[len(_VERSIONS)])
        return self.version

    @property
    def label(self) -> str:
        """The verdict as reports show it."""
        return "undecided" if self.undecided else self.verdict.value

    def as_json(self) -> JsonObject:
        """Return the change as ``crdkit diff -o json`` prints it."""
        result: JsonObject = {
            "crd": self.crd,
            "version": self.version,
            "path": format_path(self.path),
            "verdict": self.verdict.value,
            "undecided": self.undecided,
            "message": self.message,
            "example": self.proof and self.proof.example,
        }
        if self.kubernetes_type:
            result["kubernetesType"] = self.kubernetes_type
        if proof := self.proof:
            details = {"outcome": proof.outcome, "oldObject": proof.old_object, "subresource": proof.subresource}
            result |= {name: value for name, value in details.items() if value}
        return result


@record
class Probe:
    """Instructions for finding an example value which proves that a schema change breaks the field at ``path``.

    ``violates(value, old_value)`` returns whether the change rejects a value. If it is None, the goal is instead a
    value that the new schema prunes.

    The search tries values built to violate the CEL ``rules``, then ``values``, a value of length ``size``, and values
    generated from ``hints``, making at most ``attempts`` tries. Set ``transition`` to try updates too, for CEL rules
    that use ``oldSelf``. The default of ``attempts`` only bounds the time. If it ends the search, the change keeps its
    verdict.
    """

    path: FieldPath
    violates: Callable[[Json, Json], bool] | None = None
    hints: Hints = field(default_factory=Hints)
    values: Sequence[Json] = ()
    size: int | None = None
    transition: bool = False
    attempts: int = 500
    rules: Sequence[Term] = ()


@record
class Difference:
    """A change to one field's schema, such as a lower maxLength, with a provisional ``verdict`` on its compatibility.

    ``probe`` says how to search for an object that the change breaks. Finding one turns the verdict into "breaking".
    """

    path: FieldPath
    verdict: Verdict
    message: str
    probe: Probe | None = None
    affects_storage: bool = False
    """Whether the change needs review even if it breaks nothing, because it alters stored values or their managers."""
    aspect: Aspect = Aspect.CONSTRAINT
    unproven_rules: tuple[str, ...] = ()
    """The expressions of the added CEL rules that the old schema does not provably guarantee."""


def version_path(name: str) -> FieldPath:
    """Return the path of a version in a CRD, such as ``spec.versions[v1]``."""
    return _VERSIONS.key(name)


def compatible_if(safe: object) -> Verdict:
    """Return `COMPATIBLE` if a CRD change is known to be ``safe``, or else `REVIEW`, so that a person checks it."""
    return Verdict.COMPATIBLE if safe else Verdict.REVIEW
