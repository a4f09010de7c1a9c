"""Evaluate the validations and audit annotations of one ValidatingAdmissionPolicy."""

from collections.abc import Iterator
from dataclasses import field
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.cel.compilation import CompiledExpression, Compiler
from crdkit.apiserver.admission.cel.evaluation import Activation, Evaluator, ExpressionFailed, OutOfBudget
from crdkit.apiserver.admission.policies.policy import Policy

_MAX_MESSAGE_BYTES: Final = 5 * 1024
_MAX_ANNOTATION_LENGTH: Final = 10 * 1024


class ValidationFailure(NamedTuple):
    """A failed validation, which is handled according to the binding's validationActions."""

    expression_index: int
    message: str
    reason: str = "Invalid"


@record(frozen=False)
class ValidationResult:
    """The failed validations and the audit annotations from one evaluation of a ValidatingAdmissionPolicy.

    ``annotation_errors`` come from audit annotations that could not be evaluated. They deny the request regardless
    of the binding's validationActions.
    """

    failures: list[ValidationFailure] = field(default_factory=list)
    annotations: dict[str, str] = field(default_factory=dict)
    annotation_errors: list[str] = field(default_factory=list)


class _Validation(NamedTuple):
    spec: JsonObject
    expression: CompiledExpression
    message_expression: CompiledExpression | None


class ValidatingPolicy(Policy):
    """A ValidatingAdmissionPolicy whose validations and audit annotations can be compiled and evaluated."""

    @override
    def _compile_body(self, compiler: Compiler) -> None:
        self._validations = [
            _Validation(
                item,
                compiler.condition(item["expression"]),
                compiler.message(item["messageExpression"]) if item.get("messageExpression") else None,
            )
            for item in self.spec.get("validations") or ()
        ]
        self._annotations = {
            item["key"]: compiler.audit_annotation(item["valueExpression"])
            for item in self.spec.get("auditAnnotations") or ()
        }

    def evaluate(self, activation: Activation) -> ValidationResult:
        """Evaluate the policy's CEL expressions for one request, and return the failures and audit annotations.

        An expression that cannot be evaluated counts as a failure, unless the failurePolicy is Ignore.
        """
        result = ValidationResult()
        try:
            if self.conditions.match(activation):
                result.failures = sorted(self._validate(activation))
                if self._annotations:
                    self._annotate(activation, result)
        except (ExpressionFailed, OutOfBudget) as error:
            result.failures = [] if self.ignores_failures else [ValidationFailure(0, str(error))]
        return result

    def _validate(self, activation: Activation) -> Iterator[ValidationFailure]:
        evaluator = Evaluator(activation, self.variables)
        failed = []
        for index, validation in enumerate(self._validations):
            try:
                if evaluator.evaluate(validation.expression) is not True:
                    failed.append((index, validation))
            except ExpressionFailed as error:
                if not self.ignores_failures:
                    yield ValidationFailure(index, str(error))
        if failed:
            evaluator = Evaluator(activation._replace(authorizer=None), self.variables, evaluator.budget)
        for index, (spec, expression, message_expression) in failed:
            message = (
                _evaluate_message(message_expression, evaluator)
                or spec.get("message", "").strip()
                or f"failed expression: {expression.source.strip()}"
            )
            yield ValidationFailure(index, message, spec.get("reason") or "Invalid")

    def _annotate(self, activation: Activation, result: ValidationResult) -> None:
        evaluator = Evaluator(activation._replace(authorizer=None), self.variables)
        for key, expression in self._annotations.items():
            try:
                value = evaluator.evaluate(expression)
            except ExpressionFailed as error:
                if not self.ignores_failures:
                    result.annotation_errors.append(str(error))
            else:
                if isinstance(value, str) and value.strip():
                    result.annotations[key] = value.strip()[:_MAX_ANNOTATION_LENGTH]


def _evaluate_message(expression: CompiledExpression | None, evaluator: Evaluator) -> str:
    """Return the result of a messageExpression, or "" if it is absent, fails, or is not one short line."""
    try:
        value = evaluator.evaluate(expression) if expression else ""
    except ExpressionFailed:
        return ""
    except OutOfBudget as error:
        return f"failed messageExpression: {error}"
    message = value.strip() if isinstance(value, str) else ""
    return "" if "\n" in message or len(message.encode(errors="surrogatepass")) > _MAX_MESSAGE_BYTES else message
