"""When the start of an operator has failed."""

from types import SimpleNamespace
from typing import Any

import pytest

from crdkit.explore.runs.operator import Operator
from crdkit.explore.scenario import ExploreError
from tests.support.explore.builders import kite, request


def operator_with_broken_webhook(process_ids: list[int]) -> Operator:
    """Return an operator that has been started. Real processes cannot be made to exit between two given calls."""
    programs = SimpleNamespace(start=lambda command: None, process_ids=lambda: process_ids)
    cluster: Any = SimpleNamespace(
        command=programs, monitor=SimpleNamespace(wait_for_webhooks=lambda: ["no endpoints"])
    )
    setup: Any = SimpleNamespace(timing=SimpleNamespace(recovery=60))
    release: Any = SimpleNamespace(command=["manager"])
    operator = Operator(cluster, setup)
    operator.start(release)
    return operator


def test_a_running_operator_whose_webhook_does_not_work_has_failed() -> None:
    with pytest.raises(ExploreError, match="no endpoints"):
        operator_with_broken_webhook([1]).update([request("list", kite())], exit_status=None)


def test_an_operator_that_exits_just_after_its_status_was_read_is_still_starting() -> None:
    operator = operator_with_broken_webhook([])
    operator.update([request("list", kite())], exit_status=None)
    assert operator.is_starting
