"""ServiceAccounts."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from tests.support.apiserver.resources import resource_of


@pytest.mark.parametrize(("kube", "columns"), [(V1_33, ["Name", "Secrets", "Age"]), (V1_36, ["Name", "Age"])])
def test_table_columns_depend_on_the_release(kube: KubeVersion, columns: list[str]) -> None:
    assert [column.name for column in resource_of("ServiceAccount", kube).main.table.columns] == columns
