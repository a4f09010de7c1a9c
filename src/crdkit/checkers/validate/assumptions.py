"""Finds the errors that may depend on something which crdkit has made up, or does not know. They become warnings.

Rendering attaches an `Assumption` to an object for each such thing. For example, a chart may require a value from its
user, and a field that is missing here may come from that value.

An assumption can have an *alternative*: the same object, rendered with a different guess. An error that the alternative
has too is certain. For any other error, `_is_certain` decides. An object is *approximate* if its chart was rendered
with placeholders, such as empty functions in place of a library chart that is missing.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.errors import ErrorKind
from crdkit.apimachinery.meta.paths import FieldPath, scalars
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, check_of, says_rules_were_skipped
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.gitops import Patch
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.checkers.manifests.parse.origin import Assumption
from crdkit.checkers.manifests.render import other_tools
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses import results
from crdkit.checkers.validate.plan import VALIDATING_POLICY, Step
from crdkit.checkers.validate.sender import Sender
from crdkit.checkers.validate.settings import Settings

_ONLY_VALUES_MISSING: Final = (Reason.NEEDS_CLUSTER, Reason.NEEDS_VALUES, Reason.NOT_IN_INPUT)
"""The reasons which mean that only values are unknown. With any other reason, even the templates may differ."""


async def uncertain_errors(
    step: Step, result: ValidationResult, sender: Sender, settings: Settings
) -> dict[ValidationError, Unchecked]:
    """Return the errors in ``result`` that may depend on an assumption, each with the cause of the first assumption."""
    document = step.document
    errors = _errors(result, settings)
    if not errors:
        return {}
    caused_by_change = []
    if step.previous and _have_same_unknowns(document, step.previous):
        as_create = await sender.validate(step._replace(previous=None))
        caused_by_change = [error for error in result.errors if error not in as_create.result.errors]
    uncertain: dict[ValidationError, Unchecked] = {}
    if document.may_use_lookup:  # The chart may copy the existing object's values, or leave that object alone.
        collisions = [error for error in errors if error.reason in ("AlreadyExists", "Conflict")]
        uncertain = dict.fromkeys(collisions, Unchecked(Reason.NEEDS_CLUSTER, "what lookup finds"))
    for assumption in _assumptions(document):
        shared = set()
        if assumption.alternative is not None:
            alternative = await sender.validate(step._replace(document=replace(document, value=assumption.alternative)))
            shared = {(error.path, error.reason) for error in _errors(alternative.result, settings)}
        for error in errors:
            if (error.path, error.reason) in shared or says_rules_were_skipped(error):
                continue
            if not _is_certain(document, error, assumption, caused_by_change):
                uncertain.setdefault(error, assumption.cause)
    return uncertain


def patched_errors(step: Step, result: ValidationResult, patches: Sequence[Patch]) -> dict[ValidationError, Unchecked]:
    """Return the errors that Flux or Argo CD may correct, since a patch may select the object and set the field.

    For example, a Kustomization may give all HelmReleases their ``interval``.
    """
    uncertain = {}
    for error in result.errors:
        field = next((key for key in reversed(error.path) if isinstance(key, str)), "")
        is_missing = error.reason in (ErrorKind.REQUIRED.reason, ErrorKind.NOT_FOUND.reason)
        if any(patch.may_set(field, is_missing=is_missing) and patch.may_select(step.document) for patch in patches):
            uncertain[error] = Unchecked(Reason.NEEDS_RENDERER, f"a patch may change {field}")
    return uncertain


def parameter_errors(result: ValidationResult, inputs: Collection[ObjectKey]) -> dict[ValidationError, Unchecked]:
    """Return the errors of those policies among the ``inputs`` whose parameters may be in a live cluster.

    Such parameters are not read, because a policy can print them.
    """
    return {
        error: Unchecked(Reason.NEEDS_CLUSTER, f"the parameters of the policy {name}")
        for error in result.errors
        if "no params found" in error.message
        if (name := check_of(error).policy) and ObjectKey(VALIDATING_POLICY, "", name) in inputs
    }


def _errors(result: ValidationResult, settings: Settings) -> list[ValidationError]:
    """Return the errors of a response. Unknown fields are among them if field validation is strict."""
    is_strict = settings.validation is FieldValidation.STRICT
    return [*result.errors, *(results.unknown_field_errors(result) if is_strict else [])]


def _assumptions(document: Document) -> list[Assumption]:
    """Return an object's assumptions from rendering, and one more if the object is incomplete by design.

    The Operator SDK keeps a ClusterServiceVersion with an empty install strategy, and fills it in for a bundle.
    """
    assumptions = list(document.assumptions)
    if other_tools.is_base_of_bundle(document.value):
        assumptions.append(Assumption(Unchecked(Reason.NOT_DEPLOYED, "the Operator SDK completes it")))
    return assumptions


def _is_certain(
    document: Document, error: ValidationError, assumption: Assumption, caused_by_change: Collection[ValidationError]
) -> bool:
    """Return whether an object would have ``error`` even if an assumption were wrong.

    The caller has already found that the assumption has no alternative, or that the alternative lacks the error.

    No error is certain in an object that is probably not deployed, or is approximate. Otherwise, three sorts of error
    are certain:

    - An unknown field, if only values are missing. No value would correct ``replcas``.
    - An error in ``caused_by_change``, if only values are missing and there is no alternative. The object has such an
      error as an update but not as a create, as with a changed selector.
    - An error whose invalid value is one of the known Helm values, if there is no alternative. The user has written
      that value.
    """
    reason = assumption.cause.reason
    if reason is Reason.NOT_DEPLOYED or assumption.uses_placeholders:
        return False
    if error.reason == results.UNKNOWN_FIELD and reason in _ONLY_VALUES_MISSING:  # No value corrects a field's name.
        return True
    if assumption.alternative is not None:
        return False
    if error in caused_by_change and reason in _ONLY_VALUES_MISSING:  # The missing values have not changed.
        return True
    return results.helm_value(document, error, is_exact=True) is not None


def _have_same_unknowns(new: Document, old: Document) -> bool:
    """Return whether the new and the old version of an object rest on the same assumptions.

    They do not if a Helm value of the old version is gone, because its user may now have to supply it.
    An assumption that only the new version has is not compared if it has an
    alternative. The alternative shows which errors depend on that assumption.
    """

    def known_paths(document: Document) -> set[FieldPath]:
        return {path for values in document.values for path, _ in scalars(values.value)}

    old_causes = [assumption.cause for assumption in old.assumptions]
    new_causes = [
        assumption.cause
        for assumption in new.assumptions
        if assumption.alternative is None or assumption.cause in old_causes
    ]
    if not new_causes or new_causes != old_causes:
        return False
    return known_paths(old) <= known_paths(new)


def without_placeholder_errors(document: Document, result: ValidationResult) -> ValidationResult:
    """Return the response to an approximate object, without warnings and the errors that placeholders may cause.

    A placeholder is empty or 1, so errors about those values, 0 and false are dropped. So are errors about a list or an
    object, which may contain a placeholder. Real errors can be among them. An empty placeholder may also be part of a
    string, as in the name ``-web``. So an error about a string is kept only if it is about its type or an enumeration,
    or names no field.
    """
    errors = []
    for error in result.errors:
        value = results.invalid_value(document, error)
        if not value or value in (1, "1"):
            continue
        has_wrong_type = not error.field or error.reason == ErrorKind.TYPE_INVALID.reason
        is_unsupported = error.reason == ErrorKind.NOT_SUPPORTED.reason
        if has_wrong_type or is_unsupported or not isinstance(value, str):
            errors.append(error)
    return replace(result, errors=errors, warnings=[])


def relation_finding(step: Step, path: FieldPath, message: str, others: Sequence[Document] = ()) -> Finding:
    """Return an error about how an object relates to ``others``, or a warning if the error is uncertain.

    It is uncertain if an assumption may have changed the spec of one of the objects. That is so unless the assumption
    has an alternative, which is the object rendered with another guess, and the alternative has the same spec.
    """
    for document in (step.document, *others):
        for cause, alternative, _ in document.assumptions:
            if alternative is None or alternative.get("spec") != document.value.get("spec"):
                return step.finding(path, message + results.note(cause))
    return step.finding(path, message, Severity.ERROR)
