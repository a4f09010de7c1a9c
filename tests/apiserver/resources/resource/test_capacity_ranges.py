"""With DRAFractionalCapacityRange, the request policy of a device's capacity is validated without rounding."""

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37

FRACTIONAL = V1_37._replace(flipped_gates=frozenset({"DRAFractionalCapacityRange"}))


def stepped(default, step, low="0"):
    return {"default": default, "validRange": {"min": low, "step": step}}


@pytest.mark.parametrize(
    ("kube", "policy", "message"),
    [
        (V1_37, stepped("300m", "200m"), None),
        (FRACTIONAL, stepped("300m", "200m"), "value is not a multiple of a given step (200m) from (0)"),
        (V1_37, stepped("3", "1500m"), "value is not a multiple"),
        (FRACTIONAL, stepped("3", "1500m"), None),
        (FRACTIONAL, stepped("1", "1u"), "value cannot be represented as a milli value"),
        (FRACTIONAL, stepped("1E", "1m"), "value cannot be represented as a milli value"),
        (FRACTIONAL, stepped("10E", "1"), "must not be larger than 9223372036854775807"),
        (V1_36, stepped("1", "1", "-1"), None),
        (FRACTIONAL, stepped("1", "1", "-1"), "must be greater than or equal to 0"),
        (FRACTIONAL, stepped("1", "9500m", "1"), "one step 10500m is larger than capacity value: 10"),
        (V1_37, {"default": "1u", "validValues": ["1u", "2u"]}, 'Duplicate value: "1"'),
        (FRACTIONAL, {"default": "1u", "validValues": ["1u", "2u"]}, None),
        (FRACTIONAL, {"default": "100m", "validValues": ["100m", "100m", "1k", "1k"]}, 'Duplicate value: "0.100"'),
    ],
)
async def test_request_policy(objects, policy, message):
    device = {
        "name": "a",
        "allowMultipleAllocations": True,
        "capacity": {"a": {"value": "10", "requestPolicy": policy}},
    }
    spec = {"driver": "a", "pool": {"name": "a", "resourceSliceCount": 1}, "allNodes": True, "devices": [device]}
    response = await objects.dry_run("ResourceSlice", spec=spec)
    if message:
        assert message in response.message
    else:
        assert response.code == 201
