from tests.checkers.manifests.repository import project

__all__ = ["project"]
