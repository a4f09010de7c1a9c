import pytest

from crdkit.testing import Server
from tests.support.clients.widgets import WIDGET_CRD


@pytest.fixture
def server(apiserver: Server) -> Server:
    """Provide a server with the Widget CRD installed."""
    apiserver.apply(WIDGET_CRD)
    return apiserver
