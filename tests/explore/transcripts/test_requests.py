"""The requests of an operator."""

import pytest

from crdkit.explore.transcripts.requests import rejections
from tests.support.explore.builders import config, request


@pytest.mark.parametrize(
    ("responses", "counts"),
    [
        ([(0, 422), (1, 422), (2.5, 403)], [3]),
        ([(0, 422), (0.1, 422), (0.2, 422)], [1]),
        ([(0, 422), (1, 422), (2, 200)], []),
        ([(0, 409), (1, 404)], []),
    ],
)
def test_rejections_count_until_a_request_succeeds(responses: list[tuple[float, int]], counts: list[int]) -> None:
    requests = [request("update", config("1"), code, seconds) for seconds, code in responses]
    assert list(rejections(requests).values()) == counts


def test_429_is_a_rejection_only_if_a_conversion_fails() -> None:
    throttled = request("list", config("1"), 429, 0)
    assert not throttled.is_rejected
    assert throttled._replace(message="storage is (re)initializing: failed to list").is_rejected
