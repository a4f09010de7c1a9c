from tests.manifests.charts import repository
from tests.manifests.repository import project

__all__ = ["project", "repository"]
