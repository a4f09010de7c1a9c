"""Validation of the YAML files that ``crdkit test`` runs. It is strict, so a misspelled expectation cannot pass."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject

SUFFIXES: Final = (".test.yaml", ".test.yml")
_SUITE_FIELDS: Final = {"crd": str, "base": dict, "cases": list}
_CASE_FIELDS: Final = {"name": str, "old": dict, "object": dict, "subresource": str, "expect": dict}
_EXPECT_FIELDS: Final = {"object": dict, "errors": list, "warnings": list}
_SUITE_REQUIRED: Final = ("crd", "cases")
_CASE_REQUIRED: Final = ("name", "object")
_TYPE_NAMES: Final[Mapping[type, str]] = {str: "a string", dict: "a mapping", list: "a list"}


def json_schema() -> JsonObject:
    """Return the JSON Schema of a test file, for editors."""
    messages = {"type": "array", "items": {"type": "string", "minLength": 1}}
    expect = _object_schema(_EXPECT_FIELDS, errors=messages, warnings=messages)
    case = _object_schema(_CASE_FIELDS, expect=expect, subresource={"enum": ["status"]})
    cases = {"type": "array", "minItems": 1, "items": case | {"required": list(_CASE_REQUIRED)}}
    return _object_schema(_SUITE_FIELDS, cases=cases) | {"required": list(_SUITE_REQUIRED)}


def _object_schema(fields: Mapping[str, type], **details: JsonObject) -> JsonObject:
    types: Mapping[type, str] = {str: "string", dict: "object", list: "array"}
    properties = {name: {"type": types[type_]} for name, type_ in fields.items()}
    return {"type": "object", "properties": properties | details, "additionalProperties": False}


def validate_suite(suite: JsonObject) -> Iterator[tuple[FieldPath, str]]:
    """Validate the top-level fields of a ``crdkit test`` suite, yielding the path and message of each error.

    The individual test cases are checked by `validate_case`.
    """
    yield from _validate_fields(suite, ROOT, _SUITE_FIELDS, required=_SUITE_REQUIRED)
    for name in _SUITE_REQUIRED:
        if suite.get(name) in ("", []):
            yield ROOT / name, "must not be empty"


def validate_case(case: Json, path: FieldPath) -> Iterator[tuple[FieldPath, str]]:
    """Check the format of one test case in a ``crdkit test`` file, yielding each mistake's path and message."""
    if errors := (
        list(_validate_fields(case, path, _CASE_FIELDS, required=_CASE_REQUIRED))
        or list(_validate_fields(case.get("expect", {}), path / "expect", _EXPECT_FIELDS))
    ):
        yield from errors
        return
    if "subresource" in case and (case["subresource"] != "status" or "old" not in case):
        yield path / "subresource", "must be status, and needs an old object"
    expect = case.get("expect", {})
    if expect.get("errors") and "object" in expect:
        yield path / "expect", "object and errors are mutually exclusive"
    for name in ("errors", "warnings"):
        for index, message in enumerate(expect.get(name, ())):
            if not (message and isinstance(message, str)):
                yield (
                    (path / "expect" / name).index(index),
                    "must be a non-empty string; quote it if it contains a colon",
                )


def _validate_fields(
    value: Json, path: FieldPath, fields: Mapping[str, type], required: Sequence[str] = ()
) -> Iterator[tuple[FieldPath, str]]:
    if not isinstance(value, dict):
        yield path, "must be a mapping"
        return
    for name, item in value.items():
        if name not in fields:
            yield path / name, f"unknown field; expected one of {', '.join(fields)}"
        elif not isinstance(item, fields[name]):
            yield path / name, f"must be {_TYPE_NAMES[fields[name]]}"
    yield from ((path / name, "is required") for name in required if name not in value)
