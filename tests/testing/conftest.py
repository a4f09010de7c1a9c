"""A server with the Kite CRD, and an HTTP client that stands in for an operator."""

import ssl
from collections.abc import Iterator

import httpx2
import pytest

from crdkit.testing import Server
from tests.support.testing.kites import CRD


@pytest.fixture
def server(apiserver: Server) -> Server:
    apiserver.apply(CRD)
    return apiserver


@pytest.fixture
def http(server: Server) -> Iterator[httpx2.Client]:
    context = ssl.create_default_context(cafile=server.certificate_authority)
    headers = {"Authorization": f"Bearer {server.token}"}
    with httpx2.Client(base_url=server.url, headers=headers, verify=context, trust_env=False, timeout=30) as client:
        yield client
