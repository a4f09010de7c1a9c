"""RuntimeClasses."""

from tests.support.apiserver.resources import create_errors, update_errors


def test_the_handler_is_immutable():
    assert update_errors("RuntimeClass", {"handler": "a"}, {"handler": "b"}) == [
        'handler: Invalid value: "b": field is immutable'
    ]


def test_rejects_duplicate_tolerations():
    [error] = create_errors("RuntimeClass", {"handler": "a", "scheduling": {"tolerations": [{"key": "a"}] * 2}})
    assert error.startswith("scheduling.tolerations[1]: Duplicate value")
