"""Documents whose makers are loaded when somebody first asks for one."""

from __future__ import annotations

from collections.abc import Callable

from crdkit.server.endpoints.messages import HttpRequest, HttpResponse, PathHandler


class LaterDocuments:
    """Stands for what serves the paths below ``root`` until the first of them is wanted."""

    def __init__(self, root: str, make: Callable[[], PathHandler]) -> None:
        self._root = root
        self._make = make
        self._documents: PathHandler | None = None

    async def handle(self, incoming: HttpRequest) -> HttpResponse | None:
        if not incoming.path.startswith(self._root):
            return None
        if self._documents is None:
            self._documents = self._make()
        return await self._documents.handle(incoming)
