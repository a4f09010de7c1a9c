"""Defaults and validation of LimitRanges and ResourceQuotas."""

import pytest

from tests.support.apiserver.resources import create_errors, decoded


def test_container_defaults_come_from_the_maximum():
    [limit] = decoded("LimitRange", {"spec": {"limits": [{"type": "Container", "max": {"cpu": "2"}}]}})["spec"][
        "limits"
    ]
    assert limit["default"] == limit["defaultRequest"] == {"cpu": "2"}


def test_reports_each_contradictory_pair_of_limits():
    limit = {"type": "Container", "min": {"cpu": "2"}, "max": {"cpu": "1"}}
    assert create_errors("LimitRange", {"spec": {"limits": [limit]}}) == [
        'spec.limits[0].min[cpu]: Invalid value: "2": min value 2 is greater than max value 1',
        'spec.limits[0].defaultRequest[cpu]: Invalid value: "1": min value 2 is greater than default request value 1',
        'spec.limits[0].default[cpu]: Invalid value: "2": min value 2 is greater than default value 1',
    ]


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"scopes": ["BestEffort", "NotBestEffort"]}, "conflicting scopes"),
        ({"scopes": ["BestEffort"], "hard": {"cpu": "1"}}, "unsupported scope applied to resource"),
        ({"hard": {"pods": "500m"}}, "must be an integer"),
    ],
)
def test_rejects_an_invalid_quota(spec, message):
    [error] = create_errors("ResourceQuota", {"spec": spec})
    assert error.endswith(message)
