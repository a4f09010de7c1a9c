"""Runs the webhook until it is asked to stop."""

import asyncio
import socket
import ssl
from typing import Final

from crdkit.apiserver.conversion.responder import Responder
from crdkit.apiserver.http.listener import Listener
from crdkit.checkers.versions.serve.application import Application
from crdkit.system import SYSTEM

_GRACE_SECONDS: Final = 30.0
"""kube-apiserver waits no longer than this for a response."""


def run(responder: Responder, sock: socket.socket, tls: ssl.SSLContext) -> None:
    """Serve on a bound socket as the main job of the process, until SIGTERM, SIGINT or SIGHUP."""
    with asyncio.Runner(loop_factory=SYSTEM.new_event_loop) as runner:
        stop = asyncio.Event()
        SYSTEM.on_stop_signal(runner.get_loop(), stop.set)
        runner.run(serve(responder, sock, tls, stop))


async def serve(responder: Responder, sock: socket.socket, tls: ssl.SSLContext, stop: asyncio.Event) -> None:
    """Serve on a bound socket until ``stop`` is set, and then finish the requests that have begun."""
    listener = Listener(Application(responder), sock, tls)
    listener.start()
    host, port = sock.getsockname()[:2]
    responder.log(f"serving conversions on https://{f'[{host}]' if ':' in host else host}:{port}")
    try:
        await stop.wait()
    finally:
        await listener.stop(_GRACE_SECONDS)
