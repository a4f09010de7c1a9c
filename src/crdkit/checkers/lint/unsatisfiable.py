"""The lint rule that finds the fields for which the API server accepts no value.

The server's validator decides. This module only chooses the candidates, in such a way that the server accepts one of
them if it accepts any value of the field's type. A keyword for which there is no such choice, such as a pattern, is
left out of the schema. That can only make it accept more, so a field that does accept a value is never reported.
"""

import json
import math
import sys
from collections.abc import Iterator
from itertools import chain
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema import structural
from crdkit.apiextensions.schema.validation.go_numbers import INT64
from crdkit.apiextensions.schema.validation.validator import Validator
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.lint.rules import Rules, Violation, label, root, schema_path

_SIZES: Final = ("minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties")
_LIMITS: Final = ("minimum", "maximum", "multipleOf", *_SIZES, "enum")
_KEYWORDS: Final = (*_LIMITS, "exclusiveMinimum", "exclusiveMaximum", "required", "pattern", "format")
_TYPE_KEYWORDS: Final = ("type", "x-kubernetes-int-or-string")
_WIDER_FORMATS: Final = {"int32": "int64", "float": "double"}
_MAX_SIZE: Final = 10_000
RULES: Final = Rules[CRDVersion]()


@RULES.rule(
    "no-valid-value",
    why="The API server accepts the CRD, but rejects every object that gives the field a value.",
    fix="Correct the keywords that contradict each other. Bounds and multipleOf must fit the type and the format.",
)
def no_valid_value(version: CRDVersion) -> Iterator[Violation]:
    """Report the fields for which the server accepts no value of their type, with the keywords that cause it."""
    kube = version.crd.kube
    for node in root(version).walk():
        if node.source.keys().isdisjoint(_LIMITS):
            continue
        schema: JsonObject = {key: node.source[key] for key in (*_TYPE_KEYWORDS, *_KEYWORDS) if key in node.source}
        if _may_accept(schema, kube):
            continue
        wider_format = _WIDER_FORMATS.get(schema.get("format", ""))
        is_too_narrow = wider_format and _may_accept(schema | {"format": wider_format}, kube)
        advice = f"; use format {wider_format}" if is_too_narrow else ""
        for keyword in reversed(_KEYWORDS):
            if not _may_accept(_without(schema, keyword), kube):
                schema = _without(schema, keyword)
        causes = [keyword for keyword in _KEYWORDS if keyword in schema]
        text = " and ".join(f"{keyword} {_show(schema[keyword])}" for keyword in causes)
        message = f"{label(node)} accepts no {schema.get('type') or 'value'} because of {text}{advice}"
        yield Violation(schema_path(node) / causes[0], message)


def _show(value: Json) -> str:
    if isinstance(value, list):
        return f"[{abbreviate([json.dumps(item) for item in value])}]"
    return value if isinstance(value, str) else json.dumps(value)


def _without(schema: JsonObject, *keywords: str) -> JsonObject:
    return {key: value for key, value in schema.items() if key not in keywords}


def _may_accept(schema: JsonObject, kube: KubeVersion) -> bool:
    """Return False only if the server rejects every value of a schema's type."""
    if not schema.get("enum"):
        schema = _without(schema, "pattern")
        if schema.get("type") not in ("integer", "number"):
            schema = _without(schema, "format")
        # Large sizes would need large candidates. Smaller ones in the same order contradict each other just as much.
        large = {key: schema[key] for key in _SIZES if schema.get(key, 0) > _MAX_SIZE}
        ranking = sorted(large.values())
        schema |= {key: _MAX_SIZE + 1 + ranking.index(size) for key, size in large.items()}
    if _has_uncertain_multiples(schema):
        only_factor = _without(schema, "minimum", "maximum", "enum", "pattern")
        is_numeric = schema.get("type") in ("integer", "number")
        return _may_accept(_without(schema, "multipleOf"), kube) and (not is_numeric or _accepts(only_factor, kube))
    return _accepts(schema, kube)


def _has_uncertain_multiples(schema: JsonObject) -> bool:
    """Return whether a multiple may be valid although those beside the bounds are not, as rounding can cause."""
    factor = float(schema.get("multipleOf", 0))
    if factor <= 0:
        return False
    if schema.get("enum"):
        return schema.get("type") != "integer"  # The server takes 1.5 for the enum value 1.
    width: float = schema.get("maximum", math.inf) - schema.get("minimum", -math.inf)
    return not factor.is_integer() and width > factor


def _accepts(schema: JsonObject, kube: KubeVersion) -> bool:
    """Return whether the server accepts any of the candidates for a schema."""
    validator = Validator(structural.build(schema), kube)
    return any(not validator.validate(value, ROOT) for value in _candidates(schema))


def _candidates(schema: JsonObject) -> Iterator[Json]:
    """Yield the enum values, the smallest value of each type, and the numbers at which validity can change."""
    yield from (value for value in schema.get("enum", ()) if value is not None)
    yield from (True, INT64.start)  # For an integer, the server turns a bound that overflows into the latter.
    if not schema.get("enum"):
        yield "a" * schema.get("minLength", 0)
        yield [0] * schema.get("minItems", 0)
        smallest = dict.fromkeys(schema.get("required", ()), 0)
        names = (str(number) for number in range(schema.get("minProperties", 0)) if str(number) not in smallest)
        while len(smallest) < schema.get("minProperties", 0):
            smallest[next(names)] = 0
        yield smallest
    for number in _edges(schema):
        whole = math.trunc(number)
        for integer in (whole, whole - 1, whole + 1):
            yield from (float(integer), integer) if integer in INT64 else (float(integer),)
        for near in (number, math.nextafter(number, math.inf), math.nextafter(number, -math.inf), number * (1 + 1e-10)):
            if math.isfinite(near) and (schema.get("type") != "integer" or float(near).is_integer()):
                yield float(near)


def _edges(schema: JsonObject) -> Iterator[float]:
    """Yield zero, the bounds, the multiples beside them, and the numbers that the server takes for an enum value."""
    bounds = [float(schema[key]) for key in ("minimum", "maximum") if key in schema]
    enum = schema.get("enum", ())
    code_points = (ord(value) for value in enum if isinstance(value, str) and len(value) == 1)
    yield from chain([0], bounds, code_points, (value for value in enum if type(value) in (int, float)))
    factor = schema.get("multipleOf", 0)
    for step in {factor, math.trunc(factor)} - {0}:  # The server truncates the factor for an integer.
        for bound in bounds:
            count = math.trunc(bound) // step if isinstance(step, int) else bound // step
            multiples = ((count + offset) * step for offset in (-1, 0, 1, 2))
            yield from (multiple for multiple in multiples if abs(multiple) <= sys.float_info.max)
