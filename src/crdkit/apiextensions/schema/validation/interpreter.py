"""The schema interpreter, which walks a value and finds the same errors as kube-openapi's validators."""

from functools import cached_property, partial
from typing import Final

from crdkit.apiextensions.schema.correlation import Correlated
from crdkit.apiextensions.schema.formats.recognized import string_format
from crdkit.apiextensions.schema.list_types import duplicate_indexes
from crdkit.apiextensions.schema.patterns import CachedMatcher, compile_pattern
from crdkit.apiextensions.schema.structural import INT_OR_STRING, TYPE_FIELDS, Structural
from crdkit.apiextensions.schema.validation.enums import EnumConstraint
from crdkit.apiextensions.schema.validation.junctors import validate_junctors
from crdkit.apiextensions.schema.validation.numbers import NumberConstraint
from crdkit.apiextensions.schema.validation.report import ReportFull, SchemaReport
from crdkit.apiextensions.schema.validation.types import TypeConstraint
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath, LinkedPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_MATCH_STEPS_PER_VISIT: Final = 1000
# What a value adds to the score for the checks that all nodes share, with and without a declared type or format.
_TYPED_SCORE: Final = 6
_UNTYPED_SCORE: Final = 4


class NodeValidator:
    """The validator for one schema node. Validators for its children are created when a value first needs them."""

    def __init__(self, schema: Structural, kube: KubeVersion, *, for_default: bool = False) -> None:
        self.schema = schema
        self.kube = kube
        self.types = TypeConstraint(schema, kube, for_default=for_default)
        self.enum = EnumConstraint(schema.enum) if schema.enum else None
        self.pattern = compile_pattern(schema.pattern) if schema.pattern else None
        has_format = string_format(self.types.format, kube) if self.types.format else None
        self.format = CachedMatcher(has_format) if has_format else None
        self.required = tuple(dict.fromkeys(schema.required))
        self.has_junctors = bool(schema.any_of or schema.one_of or schema.all_of or schema.not_)
        self.junctors_accept = (int, str) if self.has_junctors and _only_allows_int_or_string(schema) else ()
        """The Python types whose values are known to satisfy the node's junctors."""
        self._base_score = _TYPED_SCORE if self.types.names or self.types.format else _UNTYPED_SCORE
        self._for_default = for_default
        self._children: dict[int, NodeValidator] = {}

    @cached_property
    def numbers(self) -> NumberConstraint:
        """The validator for this schema node's minimum, maximum, multipleOf and numeric format."""
        return NumberConstraint(self.schema, self.types.names, self.kube)

    def child(self, schema: Structural) -> NodeValidator:
        """Return the cached validator for a direct subschema, such as a property, the items or an anyOf branch."""
        child = self._children.get(id(schema))
        if child is None:
            child = self._children[id(schema)] = NodeValidator(schema, self.kube, for_default=self._for_default)
        return child

    def run(
        self, value: Json, location: LinkedPath = None, correlated: Correlated | None = None, *, inline: bool = False
    ) -> SchemaReport:
        """Validate a value against this schema node, and return a report of the violations.

        On update, ``correlated`` supplies the old value, so that unchanged parts can be skipped. Pass
        ``inline=True`` when running on the event loop: a slow check then raises `BudgetExceeded` instead of blocking
        other requests.
        """
        report = SchemaReport(inline=inline)
        try:
            self.validate(value, location, correlated, report)
        except ReportFull:
            return report
        return report

    def validate(self, value: Json, location: LinkedPath, correlated: Correlated | None, report: SchemaReport) -> None:
        """Validate a value and everything inside it against this schema node, adding violations to ``report``.

        On update, ``correlated`` pairs the value with its old value, and unchanged parts are skipped.
        """
        if correlated is not None and correlated.is_unchanged():
            return  # Ratcheting would discard any errors.
        kind = type(value)
        report.score += 1 if value is None else self._base_score
        if kind not in self.types.classes and (mismatch := self.types.mismatch(value)):
            report.score -= 1
            report.add_wrong_type(location, *mismatch)
        if self.has_junctors and value is not None and kind not in self.junctors_accept:
            self._validate_junctors(value, location, report)
        if kind is str:
            self._validate_string(value, location, report)
        elif kind is dict:
            self._validate_object(value, location, correlated, report)
        elif kind is list:
            self._validate_list(value, location, correlated, report)
        elif kind is int or kind is float:
            report.score += 2
            self.numbers.validate(value, location, report)
        if self.enum is not None:
            self.enum.validate(value, location, report)

    def _validate_junctors(self, value: Json, location: LinkedPath, report: SchemaReport) -> None:
        def run_branch(branch: Structural) -> SchemaReport:
            result = self.child(branch).run(value, location, inline=report.inline)
            report.count_visits(1 + result.visits)
            return result

        validate_junctors(self.schema, run_branch, location, report)

    def _validate_string(self, value: str, location: LinkedPath, report: SchemaReport) -> None:
        schema = self.schema
        report.score += 1
        if self.pattern is not None:  # A match cannot be interrupted, so charge for it in advance.
            report.count_visits(len(value) * self.pattern.steps_per_character // _MATCH_STEPS_PER_VISIT)
        # Only the first of these three violations is reported.
        if (limit := schema.max_length) is not None and len(value) > limit:
            report.add(location, lambda at, _: errors.too_long(at, limit, self.kube))
        elif (minimum := schema.min_length) is not None and len(value) < minimum:
            if self.kube.has(Feature.TOO_FEW_ERRORS):
                report.add(location, lambda at, _: errors.too_short(at, value, minimum, self.kube))
            else:
                report.add_invalid(location, value, f"should be at least {minimum} chars long")
        elif self.pattern is not None and not self.pattern.matches(value):
            report.add_invalid(location, value, self._pattern_requirement)
        if self.format is not None:
            report.score += 1
            if not self.format.matches(value):
                report.add_wrong_type(location, self.types.format, value)

    @cached_property
    def _pattern_requirement(self) -> str:
        """The "should match" message for the schema's pattern. It is built only once, because patterns can be long."""
        return f"should match '{self.schema.pattern}'"

    def _validate_list(
        self, items: list[Json], location: LinkedPath, correlated: Correlated | None, report: SchemaReport
    ) -> None:
        schema = self.schema
        report.score += 2
        if schema.items is not None:
            report.count_visits(len(items))
            validate = self.child(schema.items).validate
            for index, item in enumerate(items):
                validate(item, (location, index), correlated and correlated.child(index), report)
        if schema.min_items is not None or schema.max_items is not None:
            self._validate_size(len(items), schema.min_items, schema.max_items, "items", location, report)
        if schema.unique_items and duplicate_indexes(items):
            report.add_invalid(location, "", "shouldn't contain duplicates")

    def _validate_object(
        self, obj: JsonObject, location: LinkedPath, correlated: Correlated | None, report: SchemaReport
    ) -> None:
        schema = self.schema
        report.score += 1
        report.count_visits(len(obj))
        if schema.min_properties is not None or schema.max_properties is not None:
            self._validate_size(len(obj), schema.min_properties, schema.max_properties, "properties", location, report)
        properties, values = schema.properties, schema.values
        for name, value in obj.items():
            child = properties.get(name, values)
            if child is None:
                if schema.additional_properties is False:
                    report.add(location, partial(_forbidden_property, name))
            elif type(value) is child.always_valid:  # Most fields cannot fail, so they need no validator.
                report.score += _TYPED_SCORE + (type(value) is not bool)
            else:
                old = correlated.child(name) if correlated and (location or name not in TYPE_FIELDS) else None
                # kube-openapi writes a dot before a map key even at the root.
                step = name if location or name in properties else f".{name}"
                (self._children.get(id(child)) or self.child(child)).validate(value, (location, step), old, report)
        for name in self.required:
            if name not in obj:
                report.add((location, name), lambda at, _: errors.required(at))

    def _validate_size(
        self, size: int, minimum: int | None, maximum: int | None, unit: str, location: LinkedPath, report: SchemaReport
    ) -> None:
        if minimum is not None and size < minimum:
            if self.kube.has(Feature.TOO_FEW_ERRORS):
                report.add(location, lambda at, _: errors.too_few(at, size, minimum, self.kube))
            else:
                report.add_invalid(location, size, f"should have at least {minimum} {unit}")
        if maximum is not None and size > maximum:
            report.add(location, lambda at, _: errors.too_many(at, size, maximum, self.kube))


def _forbidden_property(key: str, at: FieldPath, name: FieldPath) -> FieldError:
    return errors.invalid(at, key, f"{name}.{key} in body is a forbidden property")


def _only_allows_int_or_string(schema: Structural) -> bool:
    """Return whether a schema's ``anyOf`` only repeats ``x-kubernetes-int-or-string``, so it need not be evaluated.

    That is the case for ``anyOf: [{type: integer}, {type: string}]`` without ``allOf``, ``oneOf`` or ``not``.
    """
    return (
        schema.int_or_string and schema.any_of == INT_OR_STRING and not (schema.one_of or schema.all_of or schema.not_)
    )
