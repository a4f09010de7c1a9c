"""Which requests of a program count as its start-up work."""

import pytest

from crdkit.apiserver.endpoints import request_info
from crdkit.apiserver.endpoints.messages import Headers, HttpRequest
from crdkit.apiserver.registry.request import NO_QUERY
from crdkit.simulation.programs.startup.activity import Requests


def new_request(method: str, path: str) -> HttpRequest:
    request = HttpRequest(method, f"/api/v1/namespaces/default/{path}", NO_QUERY, Headers([]))
    request.info = request_info.parse(method, request.path, NO_QUERY)
    request.changed = method != "GET"
    return request


@pytest.mark.parametrize(
    ("method", "path", "is_routine"),
    [("GET", "pods", True), ("PUT", "configmaps/lock", True), ("POST", "events", True), ("POST", "secrets", False)],
)
def test_repeated_request_is_routine_unless_it_creates_an_object(method: str, path: str, is_routine: bool) -> None:
    requests = Requests()
    activity = []
    for _ in range(5):
        with requests.handling(new_request(method, path)):
            pass
        activity.append(requests.take_activity())
    assert activity == [True, True, True, not is_routine, not is_routine]
    assert not requests.take_activity()


def test_request_is_work_for_as_long_as_it_takes() -> None:
    requests = Requests()
    with requests.handling(new_request("GET", "pods")):
        assert [requests.take_activity(), requests.take_activity()] == [True, True]
