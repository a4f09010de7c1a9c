"""The JSON Schemas for editors, which must accept whatever the API server accepts."""

import pytest

from crdkit.checkers.editor_schemas import resource_schemas
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    array,
    integer,
    manifest,
    mapping,
    string,
    struct,
    version,
)

A = {"a": integer()}
NULLABLE = {"type": ["integer", "null"]}
CLOSED = {"additionalProperties": False}
HAS_A = {"required": ["a"]}


def exported(root, **settings):
    return dict(resource_schemas(load_crd(manifest(version(root=root, **settings))).stored.versions))


def converted(spec):
    return exported(struct({"spec": spec}, required=["spec"]))["example.com/widget_v1.json"]["properties"]["spec"]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (integer(minimum=0, maximum=5, exclusiveMaximum=True), integer(minimum=0, exclusiveMaximum=5)),
        (string(pattern="^(?:a)$", format="date", minLength=0), string(pattern="^(?:a)$", minLength=0)),
        (string(pattern=r"a\z"), string()),
        (integer("self > 0", description="A size."), integer(description="A size.\n\nRule: self > 0")),
        (
            integer(**{"x-kubernetes-validations": [{"rule": "self > 0", "message": "too small"}]}),
            integer(description="Rule: too small"),
        ),
        (integer(enum=[1], nullable=True), NULLABLE | {"enum": [1, None]}),
        (INT_OR_STRING | {"anyOf": [integer(), string()]}, {"type": ["integer", "string"]}),
        (INT_OR_STRING | {"nullable": True}, {"type": ["integer", "string", "null"]}),
        (PRESERVE | {"nullable": True}, {}),
        (array(integer()), array(integer())),
        (array(integer(default=1)), array(NULLABLE | {"default": 1})),
        (array(struct(A)), array(struct({"a": NULLABLE}, **CLOSED))),
        (array(struct(A), **PRESERVE), array(struct({"a": NULLABLE}))),
        (mapping(integer()), mapping(NULLABLE)),
        (mapping(True), {"type": "object"}),
        (struct(A, **HAS_A), struct(A, **HAS_A, **CLOSED)),
        (struct({"a": integer(default=1)}, **HAS_A), struct({"a": NULLABLE | {"default": 1}}, **CLOSED)),
    ],
    ids=str,
)
def test_field(spec, expected):
    assert converted(spec) == expected


@pytest.mark.parametrize(
    ("field", "branch", "is_kept"),
    [
        (integer(), HAS_A, True),
        (integer(), {"properties": {"a": {"enum": [1]}}}, True),
        (integer(), {"anyOf": [HAS_A]}, True),
        (integer(), {"minProperties": 1}, False),
        (string(), {"properties": {"a": {"format": "date"}}}, False),
        (integer(default=1), {"required": ["b", "a"]}, False),
        (integer(default=1), {"properties": {"a": {"enum": [1]}}}, False),
        (integer(default=1), {"anyOf": [HAS_A]}, False),
    ],
    ids=str,
)
def test_junctor_is_kept_only_if_it_means_the_same_to_an_editor(field, branch, is_kept):
    assert converted(struct({"a": field}, **{"not": branch})).get("not") == (branch if is_kept else None)


@pytest.mark.parametrize(("subresources", "is_checked"), [({}, True), ({"status": {}}, False)])
def test_status_is_checked_unless_it_is_a_subresource(subresources, is_checked):
    schemas = exported(struct({"status": struct(A, **HAS_A)}), subresources=subresources)
    assert ("required" in schemas["example.com/widget_v1.json"]["properties"]["status"]) is is_checked


def test_kind_and_api_version_select_the_schema():
    schemas = exported(struct({}), subresources={"status": {}})
    identity = {"apiVersion": {"const": "example.com/v1"}, "kind": {"const": "Widget"}}
    assert schemas["all.json"]["allOf"] == [
        {
            "if": {"properties": identity, "required": ["apiVersion", "kind"]},
            "then": {"$ref": "example.com/widget_v1.json"},
        }
    ]
    properties = schemas["example.com/widget_v1.json"]["properties"]
    assert properties == identity | {"metadata": properties["metadata"]}
    assert list(resource_schemas([])) == []
