"""Parsing of request bodies."""

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.request import Request

LARGE = ("1e400", "9" * 400, "9" * 5000)


@pytest.mark.parametrize("number", LARGE)
@pytest.mark.parametrize("after", ["", ',"y":"\xff"', f',"y":{"[" * 900}{"]" * 900}', ',"y":1e999'])
def test_number_overflow_error_names_the_kind(number: str, after: str) -> None:
    body = f'{{"kind":"Kite","apiVersion":"example.com/v1","x":{number}{after}}}'.encode("latin-1")
    with pytest.raises(bodies.BodyError) as rejected:
        bodies.parse_object(Request("create", "example.com", "v1", "kites", body=body), V1_36, strict=True)
    assert str(rejected.value) == f"json: cannot unmarshal number {number} into Go value of type float64"
    error = bodies.status_error(rejected.value, Request("create", "", "v2", ""), "Kiln")
    assert str(error).startswith('Kite in version "v1" cannot be handled as a Kiln')


@pytest.mark.parametrize("number", LARGE)
@pytest.mark.parametrize(
    ("after", "expected"),
    [
        (",", "unexpected end of JSON input"),
        ("} z", "invalid character 'z' after top-level value"),
        (',"y":tru}', "invalid character '}' in literal true (expecting 'e')"),
    ],
)
def test_syntax_errors_take_precedence_over_number_overflow(number: str, after: str, expected: str) -> None:
    body = f'{{"kind":"Kite","apiVersion":"example.com/v1","x":{number}{after}'.encode()
    with pytest.raises(bodies.BodyError) as rejected:
        bodies.parse_object(Request("create", "example.com", "v1", "kites", body=body), V1_36, strict=True)
    assert str(rejected.value) == f"couldn't get version/kind; json parse error: {expected}"
