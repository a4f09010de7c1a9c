from tests.support.apiextensions.checks import field, schema_errors


def test_fields_in_root_junctors_must_be_specified_outside() -> None:
    schema = {
        "type": "object",
        "properties": {"o": {"type": "object", "properties": {"a": {"type": "string"}}}},
        "anyOf": [
            {"properties": {"o": {"properties": {"a": {"minLength": 1}, "ghost": {"properties": {"deep": {}}}}}}}
        ],
        "not": {"items": {"minLength": 1}},
    }
    assert schema_errors(schema) == [
        "S.items: Required value: because it is defined in S.not.items",
        "S.properties[o].properties[ghost]: Required value: because it is defined in S.anyOf[0].properties[o].properties[ghost]",
    ]


def test_nested_root_junctors_are_checked() -> None:
    schema = {"type": "object", "allOf": [{"oneOf": [{}, {"properties": {"x": {"minimum": 1}}}]}]}
    assert schema_errors(schema) == [
        "S.properties[x]: Required value: because it is defined in S.allOf[0].oneOf[1].properties[x]"
    ]


def test_additional_properties_do_not_specify_a_named_field() -> None:
    schema = {
        "type": "object",
        "properties": {"m": {"type": "object", "additionalProperties": {"type": "string"}}},
        "not": {"properties": {"m": {"required": ["x"], "properties": {"x": {}}}}},
    }
    assert schema_errors(schema) == [
        "S.properties[m].properties[x]: Required value: because it is defined in S.not.properties[m].properties[x]"
    ]


def test_junctors_below_the_root_are_not_checked() -> None:
    assert (
        schema_errors(
            field({"type": "object", "anyOf": [{"properties": {"ghost": {"minimum": 1}}, "items": {"minLength": 1}}]})
        )
        == []
    )
