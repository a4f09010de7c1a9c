from tests.support.checkers.charts import repository
from tests.support.checkers.repository import project

__all__ = ["project", "repository"]
