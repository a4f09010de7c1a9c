import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, V1_37, KubeVersion
from crdkit.cel.errors import EvaluationError
from crdkit.cel.openapi.decl_types import DeclType, schema_decl_type
from crdkit.cel.openapi.escaping import escape, unescape
from crdkit.cel.openapi.formats import adapt_bytes, adapt_date, adapt_date_time, adapt_duration
from crdkit.cel.values import Duration, Timestamp
from tests.support.cel.evaluation import Rule


@pytest.mark.parametrize(
    ("name", "identifier"),
    [
        ("a", "a"),
        ("a-b", "a__dash__b"),
        ("a.b/c", "a__dot__b__slash__c"),
        ("a__b", "a__underscores__b"),
        ("namespace", "__namespace__"),
        ("_a", "_a"),
        ("1a", None),
        ("", None),
        ("a b", None),
        ("é", None),
    ],
)
def test_property_name_escaping(name: str, identifier: str | None) -> None:
    assert escape(name) == identifier
    if identifier is not None:
        assert unescape(identifier) == name


def test_invalid_escapes() -> None:
    assert unescape("a__zz__b") is None
    assert unescape("a__in__") is None
    assert unescape("a-b") == "a-b"


@pytest.mark.parametrize(
    ("adapt", "string", "value"),
    [
        (adapt_date, "2024-02-29", Timestamp(1709164800 * 10**9)),
        (adapt_date_time, "2024-02-29T00:00:00Z", Timestamp(1709164800 * 10**9)),
        (adapt_date_time, "2024-02-29T05:30:00+05:30", Timestamp(1709164800 * 10**9)),
        (adapt_date_time, "2024-02-29T00:00:00", Timestamp(1709164800 * 10**9)),
        (adapt_date_time, "", Timestamp(0)),
        (adapt_duration, "1h30m", Duration(5400 * 10**9)),
        (adapt_duration, "1w2d", Duration(777600 * 10**9)),
        (adapt_duration, "2 hours", Duration(7200 * 10**9)),
        (adapt_bytes, "aGk=", b"hi"),
    ],
)
def test_formats(adapt: object, string: str, value: object) -> None:
    assert callable(adapt)
    assert adapt(string) == value


@pytest.mark.parametrize(
    ("adapt", "string", "message"),
    [
        (
            adapt_date,
            "2024-2-1",
            'Invalid date formatted string 2024-2-1: parsing time "2024-2-1" as "2006-01-02": cannot parse "2-1" as "01"',
        ),
        (
            adapt_date,
            "2024-13-01",
            'Invalid date formatted string 2024-13-01: parsing time "2024-13-01": month out of range',
        ),
        (
            adapt_date_time,
            "2024-02-29",
            'Invalid date-time formatted string 2024-02-29: parsing time "2024-02-29" as "2006-01-02T15:04:05": cannot parse "" as "T"',
        ),
        (adapt_duration, "5", "Invalid duration 5: unable to parse 5 as duration"),
        (adapt_bytes, "!!", "Invalid byte formatted string !!: illegal base64 data at input byte 0"),
    ],
)
def test_format_errors(adapt: object, string: str, message: str) -> None:
    assert callable(adapt)
    with pytest.raises(EvaluationError) as failed:
        adapt(string)
    assert str(failed.value) == message


def declared(schema: dict[str, object], *, resource: bool = False) -> DeclType:
    found = schema_decl_type(schema, "Item", resource=resource)
    assert found is not None
    return found


@pytest.mark.parametrize(
    ("schema", "type_", "elements", "size"),
    [
        ({"type": "string"}, "string", 3145726, 2),
        ({"type": "string", "maxLength": 5}, "string", 20, 2),
        ({"type": "string", "enum": ["a", "abc"]}, "string", 3, 2),
        ({"type": "string", "format": "byte", "maxLength": 5}, "bytes", 5, 2),
        ({"type": "string", "format": "date"}, "timestamp", 12, 12),
        ({"type": "string", "format": "date-time"}, "timestamp", 32, 21),
        ({"type": "string", "format": "duration", "maxLength": 1}, "duration", 32, 3),
        ({"type": "integer"}, "int", 0, 1),
        ({"type": "number"}, "double", 0, 1),
        ({"type": "boolean"}, "bool", 0, 4),
        ({"x-kubernetes-int-or-string": True}, "dyn", 3145726, 1),
        ({"type": "array", "items": {"type": "string"}}, "list(string)", 1048575, 2),
        ({"type": "array", "maxItems": 7, "items": {"type": "integer"}}, "list(int)", 7, 2),
        ({"type": "object", "additionalProperties": {"type": "integer"}}, "map(string, int)", 449389, 2),
        ({"type": "object", "properties": {"ab": {"type": "integer"}}, "required": ["ab"]}, "Item", 0, 9),
    ],
)
def test_declared_types_and_sizes(schema: dict[str, object], type_: str, elements: int, size: int) -> None:
    found = declared(schema)
    assert (str(found.type), found.max_elements, found.min_size) == (type_, elements, size)


@pytest.mark.parametrize(
    "schema", [{}, {"type": "array"}, {"x-kubernetes-preserve-unknown-fields": True}, {"type": "array", "items": {}}]
)
def test_inaccessible_schemas_have_no_type(schema: dict[str, object]) -> None:
    assert schema_decl_type(schema, "Item") is None


def test_resources_expose_type_meta_and_names() -> None:
    found = declared(
        {
            "type": "object",
            "properties": {"metadata": {"type": "object", "properties": {"labels": {"type": "object"}}}},
        },
        resource=True,
    )
    assert sorted(found.fields) == ["apiVersion", "kind", "metadata"]
    assert sorted(found.fields["metadata"].fields) == ["generateName", "name"]


ANY = {
    "type": "object",
    "properties": {
        "s": {"type": "string"},
        "i": {"type": "integer"},
        "n": {"type": "number", "nullable": True},
        "ios": {"x-kubernetes-int-or-string": True},
        "raw": {"x-kubernetes-preserve-unknown-fields": True},
        "set": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
        "map": {
            "type": "array",
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["k"],
            "items": {"type": "object", "properties": {"k": {"type": "string"}, "v": {"type": "integer"}}},
        },
        "m": {"type": "object", "additionalProperties": {"type": "string"}},
    },
}


@pytest.mark.parametrize(
    ("string", "raw", "value"),
    [
        ("self.n == 2.0", {"n": 2}, True),
        ("has(self.n)", {"n": None}, False),
        ("type(self.ios) == int", {"ios": 1}, True),
        ("type(self.ios) == string", {"ios": "1"}, True),
        ("self.set == ['b', 'a']", {"set": ["a", "b"]}, True),
        ("['b', 'a'] == self.set", {"set": ["a", "b"]}, False),
        ("size(self.set + ['a', 'c'])", {"set": ["a", "b"]}, 3),
        ("self.set + ['c'] == ['c', 'b', 'a']", {"set": ["a", "b"]}, True),
        ("self.map == self.map + self.map", {"map": [{"k": "a", "v": 1}, {"k": "b", "v": 2}]}, True),
        ("'a' in self.m && self.m['a'] == 'x' && self.m.a == 'x'", {"m": {"a": "x"}}, True),
        ("self.m.all(k, k == 'a-b')", {"m": {"a-b": ""}}, True),
        ("dyn(self).size()", {"s": "", "zz": 1}, 2),
        ("dyn(self)['s'] == ''", {"s": ""}, True),
        ("self == self", {"s": "", "zz": 1}, True),
    ],
)
def test_data(string: str, raw: object, value: object) -> None:
    assert Rule(ANY, string).value(raw) == value


@pytest.mark.parametrize(
    ("string", "raw", "message"),
    [
        ("self.s", {"s": 1}, "invalid data, expected string, got int64"),
        ("self.s", {"s": {}}, "invalid data, expected string, got map[string]interface {}"),
        ("self.s", {"s": None}, "no such key: s"),
        ("self.i", {"i": 1.0}, "invalid data, expected int, got float64"),
        ("self.n", {"n": "x"}, "invalid data, expected float, got string"),
        ("self.ios", {"ios": True}, "invalid data, expected XIntOrString value to be either a string or integer"),
        ("self.set", {"set": {}}, "invalid data, expected an array for the provided schema with type=array"),
        ("self.m", {"m": []}, "invalid data, expected a map for the provided schema with type=object"),
        ("self.set[0]", {"set": [None]}, "invalid data, got null for schema with nullable=false"),
        ("self.set[0]", {"set": []}, "index out of bounds: 0"),
        ("self.m.b", {"m": {}}, "no such key: b"),
        ("dyn(self)[1]", {}, "no such overload"),
    ],
)
def test_invalid_data_fails_on_access(string: str, raw: object, message: str) -> None:
    assert Rule(ANY, string).failure(raw) == message


@pytest.mark.parametrize("expression", ["self == self", "self != self", "size(self + self) == 1"])
@pytest.mark.parametrize(
    ("items", "item", "go_type"),
    [
        ({"type": "object"}, {}, "map[string]interface {}"),
        ({"type": "array", "items": {"type": "integer"}}, [1], "[]interface {}"),
        ({"type": "string", "format": "byte"}, "YQ==", "[]uint8"),
    ],
)
def test_set_operations_fail_on_unhashable_items_in_1_36(
    expression: str, items: dict, item: object, go_type: str
) -> None:
    rule = Rule({"type": "array", "x-kubernetes-list-type": "set", "items": items}, expression, V1_36)
    assert rule.failure([item]) == f"internal error: runtime error: hash of unhashable type {go_type}"
    assert rule.value([]) is (expression == "self == self")


def test_null_properties_break_equality_in_1_33() -> None:
    assert Rule(ANY, "self == self", V1_36).value({"n": None}) is True
    assert Rule(ANY, "self == self", V1_33).value({"n": None}) is False


@pytest.mark.parametrize(
    ("items", "item"),
    [
        ({"type": "string", "format": "date-time"}, "2020-01-01T00:00:00Z"),
        ({"type": "string", "format": "date"}, "2020-01-01"),
        ({"type": "string", "format": "duration"}, "1h"),
        ({"type": "number"}, 1),
    ],
)
def test_set_of_converted_items_does_not_equal_itself_in_1_36(items: dict, item: object) -> None:
    schema = {"type": "array", "x-kubernetes-list-type": "set", "items": items}
    assert Rule(schema, "self == self", V1_36).value([item]) is False
    assert Rule(schema, "size(self + self)", V1_36).value([item]) == 2
    assert Rule(schema, "self[0] in self && [self[0]] == self", V1_36).value([item]) is True


@pytest.mark.parametrize(("kube", "expected"), [(V1_36, True), (V1_37, False)])
@pytest.mark.parametrize("expression", ["self.set == ['a', 'a']", "self.map == [self.map[0], self.map[0]]"])
def test_equality_with_a_list_that_has_duplicates(kube: KubeVersion, expression: str, expected: bool) -> None:
    assert Rule(ANY, expression, kube).value({"set": ["a", "b"], "map": [{"k": "a"}, {"k": "b"}]}) is expected


@pytest.mark.parametrize(
    ("items", "values"),
    [
        ({"type": "string", "format": "date-time"}, ["2020-01-01T00:00:00Z", "2021-01-01T00:00:00Z"]),
        ({"type": "string", "format": "duration"}, ["1h", "2h"]),
        ({"type": "string", "format": "byte"}, ["YQ==", "Yg=="]),
        ({"type": "number"}, [1, 2.5]),
    ],
)
def test_sets_compare_converted_items_from_1_37(items: dict, values: list[object]) -> None:
    schema = {"type": "array", "x-kubernetes-list-type": "set", "items": items}
    assert Rule(schema, "self == self && self + self == [self[1], self[0]]", V1_37).value(values) is True


@pytest.mark.parametrize("expression", ["self == self", "size(self + self) == 1"])
@pytest.mark.parametrize(
    ("items", "item"), [({"type": "object"}, {}), ({"type": "array", "items": {"type": "integer"}}, [1])]
)
def test_set_operations_need_scalars_from_1_37(expression: str, items: dict, item: object) -> None:
    rule = Rule({"type": "array", "x-kubernetes-list-type": "set", "items": items}, expression, V1_37)
    assert rule.failure([item]) == "listSet operations are only supported on lists of scalar values"
