"""Conversion by a Python function."""

import pytest

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.conversion.function import FunctionConverter
from tests.support.apiserver.conversion_doubles import V1, ferry, hostport


async def test_converts_a_copy():
    obj = ferry(hostPort="a:1")
    assert await FunctionConverter(hostport, kube=V1_36).convert(obj, V1) == ferry(version=V1, host="a", port="1")
    assert obj == ferry(hostPort="a:1")


@pytest.mark.parametrize(
    ("function", "message"),
    [
        (
            lambda obj, api_version: obj["nothing"],
            "conversion function for example.com/v1beta1, Kind=Ferry failed: KeyError: 'nothing'",
        ),
        (
            lambda obj, api_version: next(iter(())),
            "conversion function for example.com/v1beta1, Kind=Ferry failed: StopIteration",
        ),
        (
            lambda obj, api_version: obj,
            (
                "conversion webhook for example.com/v1beta1, Kind=Ferry returned invalid object at index 0:"
                " invalid groupVersion (expected example.com/v1, received example.com/v1beta1)"
            ),
        ),
        (
            lambda obj, api_version: None,
            "conversion function for example.com/v1beta1, Kind=Ferry returned None, not an object",
        ),
        (
            lambda obj, api_version: [obj],
            "conversion function for example.com/v1beta1, Kind=Ferry returned list, not an object",
        ),
        (lambda obj, api_version: {"b": 1}, """Object 'Kind' is missing in '{"b":1}'"""),
    ],
)
async def test_invalid_results(function, message):
    with pytest.raises(ConversionFailed) as failed:
        await FunctionConverter(function, kube=V1_36).convert(ferry(), V1)
    assert str(failed.value).partition(f" ({__file__}:")[0] == message


async def test_exception_names_the_innermost_line_of_the_functions_file():
    def convert(obj, api_version):
        return hostport(None, api_version)

    with pytest.raises(ConversionFailed) as failed:
        await FunctionConverter(lambda obj, _: convert(obj, V1), kube=V1_36).convert(ferry(), V1)
    assert str(failed.value).endswith(f" ({__file__}:{convert.__code__.co_firstlineno + 1})")
