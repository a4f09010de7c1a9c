"""The sizes at which work moves to a worker thread."""

from crdkit.gocompat import json
from crdkit.registry import limits


def test_read_that_may_add_many_defaults_needs_a_thread() -> None:
    stored = json.encode({"spec": {"items": [{}] * 10_000}})
    assert not limits.read_needs_thread(stored, default_growth=1)
    assert limits.read_needs_thread(stored, default_growth=60)
