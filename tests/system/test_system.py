"""The choice of the operating system's module, and the operations that can be tried on any system."""

import errno
import re
import socket
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import psutil
import pytest

import crdkit
from crdkit.apiserver.http import sockets
from crdkit.system import SYSTEM
from crdkit.system.macos import MacOS
from crdkit.system.unix import Unix
from crdkit.system.windows import Windows

SOURCE = Path(crdkit.__file__).parent
PLATFORM_CHECK = re.compile(
    r"(?<!assert )sys\.platform(?: [!=]=| in |\.startswith)|(?<![.\w])os\.name\b|platform\.system"
)


@pytest.mark.slow
def test_only_a_few_modules_check_the_platform():
    found = {
        path.relative_to(SOURCE).as_posix()
        for path in SOURCE.rglob("*.py")
        if PLATFORM_CHECK.search(path.read_text(encoding="utf-8"))
    }
    assert found == {
        "system/__init__.py",
        # These choose a larger module for one system, beside them.
        "checkers/sandbox/access.py",
        "simulation/supervision/command.py",
        "simulation/supervision/isolation.py",
        # The container runtime, which has to start quickly, shares this with the kubelet of every system.
        "simulation/supervision/pinning.py",
        # These are part of a helper process, which has only the standard library.
        "simulation/supervision/reaper.py",
        "isolation/cover.py",
    }


@pytest.mark.slow
@pytest.mark.parametrize(("platform", "name"), [("darwin", "MacOS"), ("win32", "Windows"), ("freebsd14", "Unix")])
def test_system_follows_the_platform(platform, name):
    code = f"import sys; sys.platform = {platform!r}; from crdkit.system import SYSTEM; print(type(SYSTEM).__name__)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == name


def test_exported_value_is_quoted():
    assert Unix().export_command("A", "ann's") == """export A='ann'"'"'s'"""
    assert Windows().export_command("A", "ann's") == "$env:A = 'ann''s'"


def test_macos_counts_memory_in_bytes(monkeypatch):
    resource = pytest.importorskip("resource")
    monkeypatch.setattr(resource, "getrusage", lambda _: resource.struct_rusage((0, 0, 3, *[0] * 13)))
    assert (MacOS().peak_memory(), Unix().peak_memory()) == (3, 3072)


@pytest.mark.parametrize(
    ("descriptors", "expected"), [(100, 50), (512, 384), (1 << 20, 16_384), (float("inf"), 16_384)]
)
def test_connections_leave_descriptors_for_other_uses(monkeypatch, descriptors, expected):
    monkeypatch.setattr(sockets.SYSTEM, "raise_descriptor_limit", lambda: descriptors)
    assert sockets.max_connections() == expected


@pytest.mark.skipif(not SYSTEM.is_unix, reason="needs Unix")
@pytest.mark.parametrize("system", [SYSTEM, MacOS()], ids=["native", "macOS"])
@pytest.mark.parametrize(("family", "host"), [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")])
def test_a_client_is_our_own_only_while_its_socket_is_open(system, family, host):
    with socket.create_server(("127.0.0.1", 0)) as server, socket.socket(family) as client:
        client.connect((host, server.getsockname()[1]))
        endpoints = ("127.0.0.1", client.getsockname()[1]), server.getsockname()
        assert system.is_own_client(*endpoints)
        client.close()
        assert not system.is_own_client(*endpoints)


@pytest.mark.skipif(not SYSTEM.is_unix, reason="needs Unix")
@pytest.mark.parametrize("error", [RuntimeError("proc_pidinfo syscall failed"), OSError(errno.EIO, "failed")])
def test_macos_looks_past_a_process_that_psutil_cannot_inspect(monkeypatch, error):
    odd = Mock(uids=psutil.Process().uids, net_connections=Mock(side_effect=error))
    monkeypatch.setattr(psutil, "process_iter", lambda: [odd, psutil.Process()])
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as client:
        assert MacOS().is_own_client(client.getsockname(), server.getsockname())


class XnuSocket(socket.socket):
    """Decides as in_pcbbind of macOS does whether an address is free, and binds nothing."""

    listener = ""
    has_closed_connection = False

    def bind(self, address):
        if self.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR):
            is_taken = address[0] == self.listener
        else:
            overlaps = self.listener and (address[0] == self.listener or "0.0.0.0" in (address[0], self.listener))
            is_taken = overlaps or self.has_closed_connection
        if is_taken:
            raise OSError(errno.EADDRINUSE, "Address already in use")


@pytest.mark.parametrize("has_closed_connection", [False, True])
@pytest.mark.parametrize("listener", ["", "0.0.0.0", "127.0.0.1"])
@pytest.mark.parametrize("host", ["0.0.0.0", "127.0.0.1"])
def test_macos_binds_a_port_unless_a_server_listens_on_it(monkeypatch, host, listener, has_closed_connection):
    monkeypatch.setattr(XnuSocket, "listener", listener)
    monkeypatch.setattr(XnuSocket, "has_closed_connection", has_closed_connection)
    monkeypatch.setattr(socket, "socket", XnuSocket)
    monkeypatch.setattr(sockets, "SYSTEM", MacOS())
    with pytest.raises(OSError, match="in use") if listener else nullcontext():
        sockets.bind(host, 6443).close()
