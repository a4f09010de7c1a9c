"""The streaming body of a watch response, which can be ended by a timeout, a disconnect or server shutdown."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable


class WatchStream:
    """Yields encoded watch events until they run out, ``timeout`` seconds pass, or `end` is called.

    The stream adds itself to ``open_streams`` until it is closed, so that the server can end all watches when it
    stops. ``transcode``, if given, converts the JSON events to another encoding such as protobuf.
    """

    def __init__(
        self,
        events: AsyncIterator[bytes],
        timeout: float,
        open_streams: set[WatchStream],
        transcode: Callable[[bytes], Awaitable[bytes]] | None = None,
    ) -> None:
        self._events = events
        self._transcode = transcode
        self._open_streams = open_streams
        self._reader: asyncio.Task[object] | None = None
        self.ended = False
        self.on_close: list[Callable[[], None]] = []
        self.lag = 0.0
        """Seconds by which to delay each batch of events, as an injected fault."""
        self._last_event = b""
        self._loop = asyncio.get_running_loop()
        self._timer = self._loop.call_later(timeout, self.end)
        open_streams.add(self)

    def end(self, last_event: bytes = b"") -> None:
        """End the watch, waking up the task that is waiting for its next event.

        ``last_event`` is an optional JSON line, such as an ERROR event, to send before the stream ends.
        """
        if not self.ended:
            self.ended, self._last_event = True, last_event
            if self._reader is not None:
                self._reader.cancel()

    def end_after(self, seconds: float) -> None:
        """Replace the stream's timeout."""
        self._timer.cancel()
        self._timer = self._loop.call_later(seconds, self.end)

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self

    async def __anext__(self) -> bytes:
        if self.ended:
            return await self._finish()
        self._reader = asyncio.current_task(self._loop)
        try:
            lines = await anext(self._events)
            if self.lag:
                await asyncio.sleep(self.lag)
            return await self._transcode(lines) if self._transcode else lines
        except asyncio.CancelledError:
            if self.ended and self._reader is not None and self._reader.uncancel() == 0:
                return await self._finish()
            raise
        finally:
            self._reader = None

    async def _finish(self) -> bytes:
        event, self._last_event = self._last_event, b""
        if not event:
            raise StopAsyncIteration
        return await self._transcode(event) if self._transcode else event

    async def aclose(self) -> None:
        """Release the watch's subscription to storage."""
        self.ended = True
        self._timer.cancel()
        self._open_streams.discard(self)
        while self.on_close:
            self.on_close.pop()()
        if isinstance(self._events, AsyncGenerator):
            await self._events.aclose()
