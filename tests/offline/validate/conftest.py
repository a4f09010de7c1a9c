from tests.manifests.repository import project

__all__ = ["project"]
