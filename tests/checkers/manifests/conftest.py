from tests.checkers.manifests.charts import repository
from tests.checkers.manifests.repository import project

__all__ = ["project", "repository"]
