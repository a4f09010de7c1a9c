"""Makes the registry's fixtures available to the tests of individual kinds."""

import pytest

from tests.support.apiserver.objects import Objects
from tests.support.apiserver.registry import api, kube, registry

__all__ = ["api", "kube", "registry"]


@pytest.fixture
def objects(api):
    return Objects(api.registry)
