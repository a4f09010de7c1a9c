"""Evaluates a CRD's CEL rules on an object, enforces the cost limits and reports failures as kube-apiserver does."""

import logging
from collections.abc import Callable
from dataclasses import field, replace
from hashlib import blake2b
from typing import Final

from crdkit.apiextensions.schema.correlation import Correlated
from crdkit.apiextensions.schema.error_limits import ErrorBudget
from crdkit.apiextensions.schema.rules.cel_schema import NO_CEL_TYPE
from crdkit.apiextensions.schema.rules.compiler import OLD_SELF, SELF
from crdkit.apiextensions.schema.rules.tree import RuleNode, ValidationRule
from crdkit.apiextensions.schema.structural import TYPE_FIELDS
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import OMITTED, Check, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import fingerprint
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.errors import CelError, CostLimitExceeded, EvaluationError
from crdkit.cel.interpreter.planner import Program
from crdkit.cel.limits import PER_CALL_LIMIT, InlineTimer
from crdkit.cel.values import NONE, Optional, Value

logger = logging.getLogger(__name__)

type RuleObserver = Callable[[JsonObject, bool], None]
"""Receives an entry of ``x-kubernetes-validations`` and whether it passed, after each evaluation without an error."""

_MAX_MESSAGE_BYTES: Final = 5 * 1024
_OUT_OF_BUDGET: Final = "failed due to running out of cost budget, no further validation rules will be run"
_OVER_CALL_LIMIT: Final = "no further validation rules will be run due to call cost exceeds limit"

_passed: Final[LRUCache[tuple[int, str], tuple[bytes, int]]] = LRUCache(2 << 20)
"""The last value of an object's top-level field that passed its rules: (node, object UID) -> (digest, CEL cost)."""


class _Stop(Exception):
    """Raised to skip an object's remaining CEL rules after a cost limit is exceeded or too many errors were found."""


class _OutOfBudget(Exception):
    """Raised when a CEL expression takes the total cost of validating one object over its limit."""


@record(frozen=False)
class RuleResults:
    """The outcome of running CEL rules on an object.

    ``warnings`` are failures that an update tolerates because the value did not change (ratcheting). ``budget`` is
    the CEL cost left to spend, or -1 if evaluation stopped early.
    """

    budget: int
    errors: list[FieldError] = field(default_factory=list)
    warnings: list[FieldError] = field(default_factory=list)


@record
class Correlation:
    """Gives CEL validation the value that a field had before an update.

    Rules read that value as ``oldSelf``. If ``ratchets`` is true, failed rules are tolerated in an unchanged field,
    unless they use ``oldSelf``.

    ``current`` holds the field's new and old values. It is None if there is no matching old value, as for an item of
    an atomic list. The nearest parent that has one, ``ancestor``, then decides whether the field counts as changed.
    """

    current: Correlated | None
    ratchets: bool
    ancestor: Correlated | None = None

    @property
    def old(self) -> Json:
        """The field's value before the update, which rules read as ``oldSelf``, or None if it had none."""
        return None if self.current is None else self.current.old

    def child(self, step: str | int) -> Correlation:
        """Pair one field or list item of this value with its value before the update. ``step`` is its name or index.

        A rule that fails on an unchanged value is normally tolerated (ratcheting), but never on the object's
        apiVersion or kind.
        """
        if self.current is None:
            return self
        ratchets = self.ratchets and not (self.ancestor is None and step in TYPE_FIELDS)
        return Correlation(self.current.child(step), ratchets, self.current)

    def should_ratchet(self) -> bool:
        """Return whether to tolerate a failed rule because the update did not change this value (ratcheting)."""
        nearest = self.current or self.ancestor
        return self.ratchets and nearest is not None and nearest.is_unchanged()


class _Subject:
    """A value being checked against CEL rules, with its field path and the ``self`` and ``oldSelf`` variables."""

    def __init__(self, node: RuleNode, value: Json, at: FieldPath, correlation: Correlation) -> None:
        self.type = node.schema.type
        self.value = value
        self.at = at
        self.correlation = correlation
        self.variables = {SELF: _convert(node, value)}
        if node.uses_old_self and correlation.old is not None:
            self.variables[OLD_SELF] = _convert(node, correlation.old)

    def optional_variables(self) -> dict[str, Value]:
        """Return ``self`` and ``oldSelf`` for a rule with optionalOldSelf, where ``oldSelf`` is a CEL optional."""
        if OLD_SELF not in self.variables:
            return {**self.variables, OLD_SELF: NONE}
        old = self.variables[OLD_SELF]
        if isinstance(old, EvaluationError):
            old = EvaluationError(f"unsupported conversion to ref.Val: (*errors.errorString){old}")
        return {**self.variables, OLD_SELF: Optional(old)}


def _convert(node: RuleNode, value: Json) -> Value:
    """Convert JSON to CEL. A value of the wrong type becomes an error that surfaces only if a rule reads it."""
    try:
        return node.to_cel(value)
    except EvaluationError as error:
        return error


class RuleRunner:
    """Runs a schema's CEL rules on one object and collects the failures.

    ``budget`` limits the total CEL cost. Callers on the event loop also pass a smaller ``inline_budget``, and retry
    in a worker thread if it raises `BudgetExceeded`. ``observer`` receives each rule's result. Passing the object's
    ``uid`` enables a cache, with which later updates skip the rules of unchanged top-level fields.
    """

    def __init__(
        self,
        kube: KubeVersion,
        budget: int,
        inline_budget: int | None = None,
        observer: RuleObserver | None = None,
        uid: str = "",
    ) -> None:
        self._kube = kube
        self._observer = observer
        self._results = RuleResults(budget)
        self._inline = inline_budget is not None
        self._timer = InlineTimer()
        self._reserve = 0 if inline_budget is None else budget - inline_budget
        """The part of the budget that may not be spent on the event loop."""
        self._error_budget = ErrorBudget(inline=self._inline)
        self._warning_budget = ErrorBudget(inline=self._inline)
        self._wants_warnings = True
        self._uid = uid

    def run(self, node: RuleNode, value: Json, at: FieldPath, correlation: Correlation) -> RuleResults:
        """Check a value against the CEL rules of a schema node and then of its descendants.

        ``at`` is the value's field path. ``correlation`` supplies its previous value on update.
        """
        try:
            self._visit(node, value, at, correlation)
        except _Stop:
            self._results.budget = -1
        return self._results

    def _visit(self, node: RuleNode, value: Json, at: FieldPath, correlation: Correlation) -> None:
        if value is None:
            return
        if node.schema.validations:
            self._run_node(node, value, at, correlation)
        if type(value) is list and node.items is not None:
            for index, item in enumerate(value):
                self._visit(node.items, item, at.index(index), correlation.child(index))
        elif type(value) is dict and (node.properties or node.values):
            visit = self._visit_cached if self._uid and not at else self._visit
            for name, item in value.items():
                if name in node.properties:
                    visit(node.properties[name], item, at / name, correlation.child(name))
                elif node.values is not None:
                    self._visit(node.values, item, at.key(name), correlation.child(name))

    def _visit_cached(self, node: RuleNode, value: Json, at: FieldPath, correlation: Correlation) -> None:
        """Run the CEL rules of a top-level field such as ``spec``, unless the same value passed in an earlier write.

        Skipped rules are still charged what they cost then, so that caching does not affect the CEL cost limit.
        """
        old = correlation.old if node.may_use_old_self else None
        # Rules that read oldSelf will see the same input again only if this write does not change the value either.
        inputs = None if node.may_use_old_self and value != old else fingerprint([value, old])
        if inputs is None:
            self._visit(node, value, at, correlation)
            return
        results, budget = self._results, self._results.budget
        key, digest = (node.serial, self._uid), blake2b(inputs, digest_size=20).digest()
        passed_digest, cost = _passed.get(key) or (None, 0)
        if passed_digest == digest and cost < budget:
            results.budget -= cost
            return
        self._visit(node, value, at, correlation)
        if not results.errors and not results.warnings:
            _passed.put(key, (digest, budget - results.budget), len(self._uid) + len(digest))

    def _run_node(self, node: RuleNode, value: Json, at: FieldPath, correlation: Correlation) -> None:
        if node.view is None:
            self._add(errors.invalid(at, node.schema.type, f"rule compiler initialization error: {NO_CEL_TYPE}"))
            return
        if self._results.budget <= 0:
            self._add(errors.invalid(at, node.schema.type, f"validation {_OUT_OF_BUDGET}"))
            raise _Stop
        if self._inline:
            self._timer.check()
            if node.needs_compiling:
                raise BudgetExceeded
        subject = _Subject(node, value, at, correlation)
        for rule in node.rules:
            self._run_rule(rule, subject)

    def _run_rule(self, rule: ValidationRule, subject: _Subject) -> None:
        compiled = rule.compiled
        if compiled.error:
            self._add(errors.invalid(subject.at, subject.type, f"rule compile error: {compiled.error}"))
        variables = subject.optional_variables() if compiled.optional_old_self else subject.variables
        if compiled.program is None or (compiled.uses_old_self and OLD_SELF not in variables):
            return
        try:
            result = self._evaluate(compiled.program, variables)
        except (CelError, _OutOfBudget) as error:
            problem = "" if isinstance(error, _OutOfBudget) else _describe_evaluation_error(error)
            detail = problem + _label(rule) if problem else f"validation {_OUT_OF_BUDGET}"
            self._add(_with_rule(errors.invalid(subject.at, subject.type, detail), rule, subject, problem))
            if isinstance(error, CostLimitExceeded | _OutOfBudget):
                raise _Stop from error
        else:
            if self._observer:
                self._observer(rule.spec, result is True)
            if result is not True:
                self._report_violation(rule, subject)

    def _evaluate(self, program: Program, variables: dict[str, Value]) -> Value:
        """Evaluate a CEL expression and subtract its cost from the budget for the object being validated.

        Raises `CelError` if it fails, `_OutOfBudget` if that budget runs out, and `BudgetExceeded` if the work must
        move from the event loop to a worker thread.
        """
        limit = PER_CALL_LIMIT
        if self._inline:
            self._timer.check()
            limit = min(limit, max(self._results.budget - self._reserve, 0))
        try:
            result, cost = program.evaluate(variables, limit)
        except CelError as error:
            if isinstance(error, CostLimitExceeded) and limit < PER_CALL_LIMIT:
                raise BudgetExceeded from error
            self._charge(error.cost)
            raise
        self._charge(cost)
        return result

    def _charge(self, cost: int) -> None:
        if cost > self._results.budget:
            raise _OutOfBudget
        self._results.budget -= cost

    def _report_violation(self, rule: ValidationRule, subject: _Subject) -> None:
        ratcheted = not rule.compiled.uses_old_self and subject.correlation.should_ratchet()
        at = errors.below(subject.at, rule.compiled.field_path)
        try:
            detail = self._evaluate_message(rule, subject) or _static_message(rule)
        except (CostLimitExceeded, _OutOfBudget) as error:
            detail = f"messageExpression evaluation {_OUT_OF_BUDGET}"
            if isinstance(error, CostLimitExceeded):
                detail = f"{_OVER_CALL_LIMIT} for messageExpression: {fmt.quote(rule.spec['messageExpression'])}"
            self._add(errors.invalid(at, subject.type, detail), ratcheted=ratcheted)
            raise _Stop from error
        if ratcheted and not self._wants_warnings:
            return
        value: Json = subject.type
        if self._kube.has(Feature.RULE_ERRORS_SHOW_VALUE):
            value = OMITTED if subject.type in ("object", "array") else subject.value
        violation = _violation(rule.spec.get("reason"), at, value, detail)
        self._add(_with_rule(violation, rule, subject), ratcheted=ratcheted)

    def _evaluate_message(self, rule: ValidationRule, subject: _Subject) -> str | None:
        """Return the result of a rule's messageExpression, or None if it has none or the result is unusable."""
        if rule.compiled.message is None:
            return None
        try:
            message: str = self._evaluate(rule.compiled.message, subject.variables).strip(fmt.SPACE)
        except CostLimitExceeded:
            raise
        except CelError as error:
            problem = str(error)
        else:
            if message and "\n" not in message and len(message.encode(errors="surrogatepass")) <= _MAX_MESSAGE_BYTES:
                return message
            problem = f"the message must be one non-empty line of at most {_MAX_MESSAGE_BYTES} bytes"
        if self._wants_warnings:
            logger.warning("%s: messageExpression %r failed: %s", subject.at, rule.spec["messageExpression"], problem)
        return None

    def _add(self, error: FieldError, *, ratcheted: bool = False) -> None:
        """Record a failed CEL rule as an error, and abort validation if there are now too many errors.

        A ``ratcheted`` failure, which is tolerated because the value did not change, is recorded as a warning
        instead.
        """
        if ratcheted:
            self._results.warnings.append(error)
            self._wants_warnings = self._warning_budget.spend(error.text(self._kube))
            return
        self._results.errors.append(error)
        if not self._error_budget.spend(error.text(self._kube)):
            raise _Stop


def _with_rule(error: FieldError, rule: ValidationRule, subject: _Subject, problem: str = "") -> FieldError:
    return replace(error, check=Check(path=subject.at, expressions=(rule.spec["rule"],), problem=problem))


def _label(rule: ValidationRule) -> str:
    """Return how error messages refer to a rule: by its message, or else by its expression."""
    label: str = rule.spec.get("message") or rule.spec["rule"]
    return label.strip(fmt.SPACE)


def _static_message(rule: ValidationRule) -> str:
    return _label(rule) if rule.spec.get("message") else f"failed rule: {_label(rule)}"


def _describe_evaluation_error(error: CelError) -> str:
    """Return the start of the message for a rule that could not be evaluated. The rule's label follows it."""
    if isinstance(error, CostLimitExceeded):
        return f"'{error}': {_OVER_CALL_LIMIT} for rule: "
    if str(error).startswith("no such overload"):
        mismatch = "call arguments did not match a supported operator, function or macro signature"
        return f"'{error}': {mismatch} for rule: "
    return f"{error} evaluating rule: "


def _violation(reason: str | None, at: FieldPath, value: Json, detail: str) -> FieldError:
    match reason:
        case "FieldValueForbidden":
            return errors.forbidden(at, detail)
        case "FieldValueRequired":
            return errors.required(at, detail)
        case "FieldValueDuplicate":
            return errors.duplicate(at, value)
        case _:
            return errors.invalid(at, value, detail)
