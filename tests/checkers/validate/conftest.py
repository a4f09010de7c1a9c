from tests.support.checkers.repository import project

__all__ = ["project"]
