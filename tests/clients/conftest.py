from __future__ import annotations

import pytest

from crdkit.testing import Server
from tests.clients.widgets import WIDGET_CRD


@pytest.fixture
def server(crdkit: Server) -> Server:
    """Provide a server with the Widget CRD installed."""
    crdkit.apply(WIDGET_CRD)
    return crdkit
