"""The rules that a conversion can break, and the records that describe a problem while the test is running.

A `Problem` is what went wrong with one object. A `Counterexample` adds an example object and the `Step` records with
which a client reproduces the problem on a cluster. Each counterexample that is reported becomes a finding.
"""

import enum
from typing import Final, Literal, NamedTuple

from crdkit.apimachinery.meta.paths import ROOT, FieldPath, Wildcard
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report.findings import Severity


class ProblemType(enum.Enum):
    """A class of problems, with its severity, its effect on a cluster and the usual fix."""

    def __init__(self, severity: Severity, why: str, fix: str) -> None:
        self.severity = severity
        self.why = why
        self.fix = fix

    @property
    def id(self) -> str:
        """The name under which reports and baselines know the rule, such as ``value-lost``."""
        return self.name.lower().replace("_", "-")

    CONVERSION_FAILS = (
        Severity.ERROR,
        "One stored object that cannot be converted fails every list in the other version.",
        "Convert every object that the schema accepts, or change the schema to reject this one.",
    )
    APPLY_FAILS = (
        Severity.ERROR,
        "Server-side apply converts the part of an object that one field manager owns, before defaults and validation.",
        "Treat every field as optional in the conversion, also one that is required or has a default.",
    )
    VALUE_LOST = (
        Severity.ERROR,
        "The server reports no error, and the value is gone for good.",
        "Convert the field in both directions. If the other version has no place for it, keep it in an annotation.",
    )
    ZERO_VALUE_LOST = (
        Severity.ERROR,
        "The conversion leaves the value out, so the server fills in the default, and no client can turn it off.",
        "Keep false, 0 and empty values. In Go, use a pointer or remove omitempty.",
    )
    VALUE_CHANGED = (
        Severity.ERROR,
        "The server reports no error, and the original value is gone for good.",
        "Make each direction undo the other. If the other version cannot hold the value, keep it in an annotation.",
    )
    EDIT_REVERTED = (
        Severity.ERROR,
        "The conversion restores an old value from an annotation, over the one that a client has just written.",
        "Restore only what the client's version cannot hold, and remove the annotation when you read it.",
    )
    ORDER_VARIES = (
        Severity.ERROR,
        "The original order is gone, and clients see changes that nobody has made.",
        "Keep the order, which a loop over a Go map does not. If it has no meaning, use the list type map or set.",
    )
    RESULT_PRUNED = (
        Severity.ERROR,
        "The server drops the field. With field managers in both versions, applies fail or managedFields are lost.",
        "Add the field to the schema, or leave it out of the converted object.",
    )
    RESULT_REJECTED = (
        Severity.ERROR,
        "Clients get an object that breaks their version's schema, and that cannot be restored from a backup.",
        "Return an object that is valid in the requested version.",
    )
    INVALID_UNION = (
        Severity.WARNING,
        "That is harmless if the fields are alternatives, of which an object must set exactly one.",
        "If they are, reject other objects in the schema. If not, convert such objects, and add one as a sample.",
    )
    VALUE_MOVED = (
        Severity.WARNING,
        "Clients read the value in another field than they wrote. An object that sets both fields keeps only one.",
        "If both fields are one setting, reject objects that set both. Otherwise, convert each by itself.",
    )
    DEPRECATED_FIELD_LOST = (
        Severity.WARNING,
        "That is harmless if the field no longer has an effect.",
        "If it still has one, convert the field, or keep it in an annotation.",
    )
    VALUE_ADDED = (
        Severity.WARNING,
        "The object gets a value that no client has set. That is harmless if it is the operator's default.",
        "If it is not, leave the field out when the original does not have it.",
    )
    METADATA_REQUIRED = (
        Severity.WARNING,
        "Server-side apply converts an object without metadata if a field manager that owns a label changes version.",
        "Accept an object without metadata, and return it with empty metadata.",
    )
    UNPARSABLE_VALUE = (
        Severity.WARNING,
        "One stored object that cannot be converted fails every list in the other version.",
        "Convert such values, or reject them in the schema. In a released version, a new rule is a breaking change.",
    )
    UNUSUAL_VALUE = (
        Severity.WARNING,
        "The schema allows the value, so the server accepts it and then loses it without an error.",
        "Constrain the field in the schema, or convert such values too.",
    )
    STRICTER_SCHEMA = (
        Severity.WARNING,
        "Clients get an object that breaks their version's schema, and that cannot be restored from a backup.",
        "Give both versions the same constraints, or convert the value to one that is valid.",
    )
    INVALID_RESULT = (
        Severity.WARNING,
        "Clients get an object that breaks their version's schema, and that cannot be restored from a backup.",
        "If users can have such an object, convert it to one that is valid.",
    )
    DEFAULT_ADDED = (
        Severity.WARNING,
        "The server applies the defaults of both versions, also in an empty section that the conversion adds.",
        "Give the field the same default in both versions, and leave out the sections that the original lacks.",
    )
    AMBIGUOUS_VALUE = (
        Severity.WARNING,
        "That is harmless unless the operator treats the two differently, as a Deployment does with replicas.",
        "If it does, keep them apart in the conversion. In Go, both versions then need a pointer.",
    )
    NOT_TESTED = (
        Severity.ERROR,
        "The conversion may have problems that this report does not show.",
        "Remove the cause that the message names, and run the test again.",
    )
    TIME_LIMIT = (
        Severity.WARNING,
        "The conversion may have problems that this report does not show.",
        "Raise the time limit.",
    )


DIFFERENCES: Final = (ProblemType.VALUE_LOST, ProblemType.VALUE_CHANGED)
"""The rules for values that do not survive a round trip."""
ABOUT_THE_RESULT: Final = (
    ProblemType.RESULT_PRUNED,
    ProblemType.RESULT_REJECTED,
    ProblemType.STRICTER_SCHEMA,
    ProblemType.INVALID_RESULT,
)
"""The rules whose field is in the converted object, and not in the original."""
FAILURES: Final = (
    ProblemType.CONVERSION_FAILS,
    ProblemType.APPLY_FAILS,
    ProblemType.METADATA_REQUIRED,
    ProblemType.UNPARSABLE_VALUE,
)
"""The rules for a conversion that returns no usable object."""
RULES: Final = {rule.id: rule for rule in ProblemType}
_STEP_TEXTS: Final = {
    "serve": "serve {}, as an earlier release did",
    "store": "make {} the storage version",
    "create": "create the object in {}",
    "get": "read it in {}",
    "update": "read it in {} and write it back",
    "copy": "read it in {} and create a copy",
    "label": "add a label in {}",
    "apply": "apply it in {} with --server-side",
}


@record
class Step:
    """One action of a client that reproduces a `ConversionFinding`. ``str()`` describes the action in words.

    If the CRD has a status subresource, a step that writes the object also writes its status.
    """

    action: Literal["serve", "store", "create", "get", "update", "copy", "label", "apply"]
    """``"create"`` creates the object, ``"get"`` reads it, and ``"update"`` reads it and writes it back.
    ``"copy"`` reads the object and creates a copy with another name, ``"label"`` adds a label, and ``"apply"`` is a
    server-side apply. ``"store"`` changes the CRD, so that ``version`` is its storage version, and ``"serve"``
    changes it so that ``version`` is served."""
    version: str
    """The version in which the client acts, such as ``"v1"``."""
    object: JsonObject | None = None
    """The custom resource to send. If it is None, ``"create"`` and ``"apply"`` send the finding's ``example``, and
    ``"update"`` and ``"copy"`` send the object that they have read."""
    detail: str = ""
    """A phrase that says what is special about ``object``, such as ``"again, without spec.size"``, or ``""``."""

    def __str__(self) -> str:
        return f"{_STEP_TEXTS[self.action].format(self.version)} {self.detail}".rstrip()


type Key = tuple[ProblemType, FieldPath, str]
"""The rule, field and message that identify a `Problem`."""


class Problem(NamedTuple):
    """Something that went wrong with one object.

    ``field`` is the place in the schema, such as ``spec.ports[*].name``. ``path`` is the place in the object, such as
    ``spec.ports[0].name``, or is empty if the problem is not about a single value. ``message`` is the same for all
    objects with the problem, and ``result`` has the values or the error of this object.
    """

    rule: ProblemType
    field: FieldPath
    message: str
    result: str
    path: FieldPath = ROOT
    is_reordering: bool = False
    """Whether a list comes back with the same items in another order."""
    advice: str = ""
    """A remark for the user, which the finding has after the ``result``."""

    @property
    def key(self) -> Key:
        """The attributes of the problem that do not depend on the object."""
        return self.rule, self.field, self.message

    @property
    def named_field(self) -> FieldPath:
        """The ``field`` without wildcards at its end, such as ``spec.args`` for ``spec.args[*]``.

        One bug can show as a changed item in one object and as a changed list in another, so both get one name.
        """
        return without_trailing_wildcards(self.field)


def without_trailing_wildcards(field: FieldPath) -> FieldPath:
    """Return ``spec.args`` for ``spec.args[*]``, and likewise the map for its values. Other fields stay as they are."""
    while field and isinstance(field[-1], Wildcard):
        field = field.parent
    return field


def intermittent_failure(error: str) -> Problem:
    """Return the problem that a request has failed with an ``error``, and has succeeded at another time."""
    return Problem(ProblemType.CONVERSION_FAILS, ROOT, "the conversion fails only sometimes for the same object", error)


class Counterexample(NamedTuple):
    """A ``problem``, an ``example`` object that has it, and the ``steps`` that show it on a server."""

    problem: Problem
    example: JsonObject
    steps: tuple[Step, ...]
    others: frozenset[Key] = frozenset()
    """The keys of all problems that the same check finds in the example, including the key of ``problem``."""
