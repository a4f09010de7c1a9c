from tests.support.checkers.charts import repository
from tests.support.checkers.repository import project
from tests.support.checkers.sandbox import each_helm

__all__ = ["each_helm", "project", "repository"]
