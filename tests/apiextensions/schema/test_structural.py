from crdkit.apiextensions.schema.structural import build


def test_simple_scalars_are_shared_regardless_of_their_description() -> None:
    assert build({"type": "string", "description": "a"}) is build({"type": "string", "description": "b"})


def test_nodes_with_a_default_or_a_long_format_are_not_shared() -> None:
    for schema in ({"type": "string", "default": "a"}, {"type": "string", "format": "f" * 1000}):
        assert build(schema) is not build(schema)
