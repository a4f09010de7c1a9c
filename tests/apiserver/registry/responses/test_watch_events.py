"""Sharing of encoded watch events."""

from crdkit.apimachinery.scheme.kinds import EVENT
from crdkit.apiserver.registry.request import Query, Request, ResponseFormat
from crdkit.apiserver.registry.responses.watch_events import EventCache, EventEncoder
from crdkit.apiserver.storage.types import Event, EventKind, Revision


def deletion(namespace):
    return [Event(EventKind.DELETE, f"{EVENT.prefix}{namespace}/a", b"", Revision(200), None)]


async def test_batches_are_shared_only_for_the_same_keys_and_format(registry):
    cache = EventCache()

    def encoder(**options):
        return EventEncoder(registry.resource_of(EVENT).main, Request("watch", "", "v1", "events", **options), cache)

    encoder().cache_batch(deletion("one"), b"lines")
    assert encoder(query=Query.parse("includeObject=ignored")).cached_batch(deletion("one")) == b"lines"
    assert encoder().cached_batch(deletion("two")) is None
    assert encoder(response_format=ResponseFormat("Table")).cached_batch(deletion("one")) is None
