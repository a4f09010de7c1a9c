"""Behaviour common to all built-in kinds."""

import subprocess
import sys

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, V1_37
from tests.support.apiserver.registry import Api

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("kube", [V1_33, V1_36, V1_37])
async def test_every_kind_handles_an_empty_object_and_has_its_subresources(api: Api) -> None:
    for kind in api.registry.kinds():
        target = {"of": (kind.group, kind.version, kind.plural), "namespace": "default" if kind.namespaced else ""}
        if kind.prefix:
            response = await api.request("create", body={"metadata": {"name": "a"}}, **target)
            assert response.code in (201, 422), response.body
        if "list" in kind.verbs:
            assert (await api.request("list", form=("Table", "v1"), **target)).code == 200, kind.kind
        resource = api.registry.resource_of(kind)
        assert [each.name for each in kind.subresources if resource.endpoint(each.name) is None] == []


def test_start_up_loads_no_workload_kinds_and_no_token_or_pattern_library() -> None:
    script = "import sys, crdkit.testing\nwith crdkit.testing.Server(): print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    lazy = (
        "jwt",
        "re2",
        *(f"crdkit.apiserver.resources.{name}." for name in ("apps", "batch", "certificates", "flowcontrol")),
    )
    assert [module for module in modules if module.startswith(lazy)] == []
