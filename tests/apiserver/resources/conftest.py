"""Makes the registry's fixtures available to the tests of individual kinds."""

import pytest

from tests.apiserver.registry.conftest import api, kube, registry
from tests.support.apiserver.objects import Objects

__all__ = ["api", "kube", "registry"]


@pytest.fixture
def objects(api):
    return Objects(api.registry)
