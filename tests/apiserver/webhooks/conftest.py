import ssl
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from crdkit.apiserver.webhooks.client import HttpCaller
from scripts.support.certificate_authority import CertificateAuthority


@pytest.fixture(scope="session")
def authority() -> CertificateAuthority:
    return CertificateAuthority()


@pytest.fixture
async def caller() -> AsyncIterator[HttpCaller]:
    caller = HttpCaller()
    yield caller
    await caller.close()


@pytest.fixture
def context(authority: CertificateAuthority, tmp_path: Path) -> ssl.SSLContext:
    return authority.issue(tmp_path)
