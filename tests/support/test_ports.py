"""The ports that tests and scripts choose for the servers that they start."""

import errno
import os
import socket
import sys

import pytest

from scripts.support.etcd import free_ports


def test_a_server_can_listen_on_each_port() -> None:
    ports = free_ports(3)
    assert len(set(ports)) == 3
    for port in ports:
        with socket.create_server(("127.0.0.1", port)) as listener:
            assert listener.getsockname() == ("127.0.0.1", port)


@pytest.mark.skipif(sys.platform != "linux", reason="depends on how the system treats a port in TIME_WAIT")
def test_a_port_stays_reserved_until_its_server_starts() -> None:
    (port,) = free_ports(1)
    with socket.socket() as other, pytest.raises(OSError, match=os.strerror(errno.EADDRINUSE)):
        other.bind(("127.0.0.1", port))
