"""Makes the registry's fixtures available to the tests of individual kinds."""

from tests.registry.conftest import api, kube, registry

__all__ = ["api", "kube", "registry"]
