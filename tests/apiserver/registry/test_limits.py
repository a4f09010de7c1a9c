"""The sizes at which work moves to a worker thread."""

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.registry import limits
from crdkit.apiserver.registry.request import Request


def test_read_that_may_add_many_defaults_needs_a_thread() -> None:
    stored = json.encode({"spec": {"items": [{}] * 10_000}})
    assert not limits.read_needs_thread(stored, default_growth=1)
    assert limits.read_needs_thread(stored, default_growth=60)


def test_empty_protobuf_messages_count_as_values() -> None:
    def pod(body: bytes) -> Request:
        return Request("create", "", "v1", "pods", content_type="application/vnd.kubernetes.protobuf", body=body)

    empty_container = b"\x12\x00"
    assert limits.needs_thread(pod(empty_container * limits.MAX_INLINE_VALUES))
    assert not limits.needs_thread(pod(b"ab" * limits.MAX_INLINE_VALUES))
