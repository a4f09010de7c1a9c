"""The writes and tables of the optional APIs equal those recorded in ``flags/runtime-config``, without a process."""

import re

import pytest

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.runtime_config import configure
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.options.syntax import parse_runtime_config, parse_switches
from crdkit.options.values import DEFAULT_OPTIONS
from scripts.compat import releases
from scripts.compat.case_files import CASES, Case, load_cases
from scripts.compat.comparison import Normalizer
from tests.support.apiserver.registry import Api, ApiResponse, Json

_PATH = re.compile(
    r"(?P<method>\w+) /apis/(?P<group>[^/]+)/(?P<version>v\d[ab]\w+)/(?:namespaces/(?P<namespace>\w+)/)?"
    r"(?P<resource>\w+)(?:/(?P<name>\w+))?(?:/(?P<subresource>\w+))?"
)
_VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch", "GET": "list"}
RECORDINGS = [
    pytest.param(case, version, id=f"{case.spec['name']}-{version}")
    for name in ("beta-apis", "pod-groups")
    for case in load_cases(CASES, "flags", f"runtime-config/{name}")
    for version in case.recorded
]


def flag(case: Case, name: str) -> list[str]:
    return [word.partition("=")[2] for word in case.spec["server"]["flags"] if word.startswith(f"--{name}=")]


async def send(api: Api, step: Json, path: re.Match[str]) -> ApiResponse:
    options = {name: path[name] or "" for name in ("namespace", "subresource")}
    options |= {"type": step.get("type", "application/json"), "of": path.group("group", "version", "resource")}
    options |= {"form": ("Table", "v1")} if "accept" in step else {}
    return await api.request(_VERBS[path["method"]], path["name"] or "", step.get("body"), **options)


def essence(body: Json) -> Json:
    """Return the causes of a Status, the cells of a Table, or the spec of an object."""
    causes = sorted(map(str, (sorted(cause.items()) for cause in body.get("details", {}).get("causes", ()))))
    return causes, [row["cells"] for row in body.get("rows") or ()], body.get("spec")


@pytest.mark.parametrize(("case", "version"), RECORDINGS)
async def test_recorded_requests(case: Case, version: str) -> None:
    gates, apis = parse_switches(flag(case, "feature-gates")), parse_runtime_config(flag(case, "runtime-config"))
    kube = configure(KubeVersion.parse(releases.recorded_from(version, "flags")), gates, apis, lambda _: None)
    plugins = ",".join(flag(case, "disable-admission-plugins")).split(",")
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(
        cache, kube, controllers=False, options=DEFAULT_OPTIONS | {"disable_admission_plugins": plugins}
    )
    await registry.start(CRDControllers(registry))
    steps = [step for step in case.spec["steps"] if "do" in step or "sleep" in step]
    for step, recorded in zip(steps, case.recorded[version][1:], strict=True):
        path = _PATH.fullmatch(step.get("do", ""))
        if path and ("body" in step or "accept" in step):
            response = await send(Api(registry), step, path)
            assert response.code == recorded["status"], step
            if response.code != 404 and step.keys().isdisjoint(("show", "elide")):
                assert essence(Normalizer({}).normalize(response.body)) == essence(recorded["body"]), step
    await registry.stop()
    await cache.close()
