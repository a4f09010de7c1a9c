"""Behaviour that changed in a patch release of Kubernetes, on both sides of the change."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import known_gates
from tests.support.apiserver import services
from tests.support.apiserver.registry import Api, ApiResponse, Json, kiln
from tests.support.apiserver.workloads import ObjectClient, job, workload


def by_release(name: str, expected: dict[str, Any]) -> pytest.MarkDecorator:
    """Run a test on each release in ``expected``, with that release's value as the argument ``name``."""
    cases = [pytest.param(KubeVersion.parse(release), value, id=release) for release, value in expected.items()]
    return pytest.mark.parametrize(("kube", name), cases)


def causes_of(response: ApiResponse) -> list[str]:
    return [] if response.code == 200 else response.causes


@by_release("formats", {"1.34.0": ["int32", "port", "zip"], "1.34.1": ["zip"]})
async def test_format_warnings_depend_on_the_type(api: Api, formats: list[str]) -> None:
    properties = {
        "a": {"type": "string", "format": "zip"},
        "b": {"type": "integer", "format": "int32"},
        "c": {"type": "integer", "format": "date"},
        "d": {"x-kubernetes-int-or-string": True, "format": "port"},
    }
    response = await api.create_crd(schema={"type": "object", "properties": properties})
    assert sorted(response.warnings) == [f'unrecognized format "{name}"' for name in formats]


@by_release(
    "warnings", {"1.33.4": [], "1.34.1": ["spec.SessionAffinity is ignored for headless services"], "1.34.2": []}
)
async def test_headless_service_without_affinity(api: Api, warnings: list[str]) -> None:
    assert (await services.create(api, "a", clusterIP="None")).warnings == warnings


IMMUTABLE_START = ["status.startTime: Required value: startTime cannot be removed for unsuspended job"]


@pytest.mark.slow
@by_release("causes", {"1.33.5": IMMUTABLE_START, "1.33.6": [], "1.34.1": IMMUTABLE_START, "1.34.2": []})
async def test_resuming_a_job_resets_its_start_time(api: Api, causes: list[str]) -> None:
    client = ObjectClient(api, "batch/v1/jobs")
    await client.create(job())
    suspended = {"startTime": "2020-01-01T00:00:00Z", "conditions": [{"type": "Suspended", "status": "True"}]}
    resumed = {"startTime": "2020-01-02T00:00:00Z", "conditions": [{"type": "Suspended", "status": "False"}]}
    assert (await client.patch("status", status=suspended)).code == 200
    assert causes_of(await client.patch("status", status=resumed)) == causes


@pytest.mark.slow
@by_release(
    "causes", {"1.33.2": ["status.startTime: Required value: startTime is required for finished job"], "1.33.3": []}
)
async def test_suspended_job_with_zero_completions_finishes(api: Api, causes: list[str]) -> None:
    client = ObjectClient(api, "batch/v1/jobs")
    await client.create(job(suspend=True, completions=0))
    conditions = [{"type": name, "status": "True"} for name in ("SuccessCriteriaMet", "Complete")]
    response = await client.patch("status", status={"completionTime": "2020-01-01T00:00:00Z", "conditions": conditions})
    assert causes_of(response) == causes


@by_release("code", {"1.35.0": 200, "1.36.0": 422, "1.36.1": 422, "1.36.2": 200})
async def test_new_suspended_job_can_be_given_a_node_selector(api: Api, code: int) -> None:
    client = ObjectClient(api, "batch/v1/jobs")
    await client.create(job(suspend=True))
    change = {"template": {"spec": {"nodeSelector": {"pool": "a"}}}}
    assert (await client.patch(spec=change)).code == code
    await client.patch("status", status={"conditions": [{"type": "Suspended", "status": "True"}]})
    assert (await client.patch(spec=change)).code == 200


DROPPED = {"partition": 0}
DEFAULTED = {"partition": 0, "maxUnavailable": 1}


@pytest.mark.slow
@by_release(
    "expected", {"1.34.12": DROPPED, "1.35.0": DEFAULTED, "1.35.3": DEFAULTED, "1.35.4": DROPPED, "1.37.0": DEFAULTED}
)
async def test_stateful_set_has_max_unavailable(api: Api, expected: Json) -> None:
    stateful_set = await ObjectClient(api, "apps/v1/statefulsets").create(workload())
    assert stateful_set["spec"]["updateStrategy"]["rollingUpdate"] == expected


@by_release(
    "defaults",
    {"1.34.1": [True, None], "1.34.2": [False, True], "1.35.0": [True, True], "1.35.1": [False, True]},
)
def test_gates_of_other_components(kube: KubeVersion, defaults: list[bool | None]) -> None:
    gates = map(known_gates(kube).get, ("SchedulerAsyncAPICalls", "StatefulSetSemanticRevisionComparison"))
    assert [gate and gate.default for gate in gates] == defaults


@pytest.mark.slow
@pytest.mark.parametrize("url", ["https://[example.com]/", "https://[1.2.3.4]:80/", "https://a[b/"])
@pytest.mark.parametrize(
    "schema",
    [
        {"format": "uri"},
        {"x-kubernetes-validations": [{"rule": "isURL(self)"}]},
        {"x-kubernetes-validations": [{"rule": "!format.uri().validate(self).hasValue()"}]},
    ],
    ids=["format", "isURL", "format.uri"],
)
@by_release("code", {"1.33.5": 201, "1.33.6": 422, "1.34.1": 201, "1.34.2": 422})
async def test_brackets_in_a_url_need_an_ipv6_address(api: Api, schema: Json, url: str, code: int) -> None:
    await api.create_crd(schema={"type": "object", "properties": {"url": {"type": "string", "maxLength": 99} | schema}})
    assert (await api.request("create", body=kiln() | {"url": url})).code == code


@by_release("codes", {"1.34.1": [201, 201], "1.34.2": [422, 201], "1.36.0": [422, 422]})
async def test_webhook_urls_are_parsed_like_other_urls(api: Api, codes: list[int]) -> None:
    client = ObjectClient(api, "admissionregistration.k8s.io/v1/validatingwebhookconfigurations")
    webhook = {"name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    responses = []
    for name, url in {"brackets": "https://[example.com]/", "colons": "https://a:b:80/"}.items():
        body = {"metadata": {"name": name}, "webhooks": [webhook | {"clientConfig": {"url": url}}]}
        responses.append(await client.request("create", body))
    assert [response.code for response in responses] == codes
