"""Creates of a pod that admission policies or webhooks check."""

from collections.abc import Iterable
from functools import partial
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin, words
from benchmarks.servers import helpers
from benchmarks.servers.client import CORE, Call
from benchmarks.servers.runner import Runner, compare
from crdkit.apimachinery.meta.types import JsonObject

_ADMISSION: Final = "/apis/admissionregistration.k8s.io/v1"
_DRY_RUN: Final = f"{CORE}/pods?dryRun=All"
_RULES: Final = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]
_PROBE: Final = "probe"


def measure(bench: Bench) -> None:
    """Measure dry runs, which leave out the store. The webhook's time does not count."""
    with helpers.running("webhook", bench.new_directory()) as webhook:
        compare(bench, partial(_workload, webhook.client_config()))


async def _workload(config: JsonObject, run: Runner) -> None:
    await run.client.send(_creates(run))
    await run.measure_each("create a pod as a dry run", 0, _creates(run))
    small, large = run.bench.sizes(50)
    for numbers in (range(small), range(small, large)):
        await _add_policies(run, numbers)
        await run.measure_each("create a pod with N admission policies", numbers.stop, _creates(run))
    await run.client.call(Call("DELETE", f"{_ADMISSION}/validatingadmissionpolicybindings"))
    await _until_probe_is(run, large - 1, "Pod")
    for kind in ("mutating", "validating"):
        for size in run.bench.sizes(10):
            await _webhooks(run, kind, size, config)


async def _add_policies(run: Runner, numbers: range) -> None:
    policies = [_policy(run, number) for number in numbers]
    await run.client.create(f"{_ADMISSION}/validatingadmissionpolicies", policies)
    await run.client.send(_bindings(policies), 1)
    await _until_probe_is(run, numbers[-1], "Status")


def _policy(run: Runner, number: int) -> JsonObject:
    """Return a policy that allows all pods but its own probe."""
    expression = (
        f"object.metadata.name != '{_PROBE}-{number}' && object.spec.containers.all(c, "
        f"!c.image.endsWith(':{words.field_name(run.random)}') && has(c.securityContext) && "
        "c.securityContext.capabilities.drop.exists(name, name == 'ALL'))"
    )
    spec = {"matchConstraints": {"resourceRules": _RULES}, "validations": [{"expression": expression}]}
    return {"metadata": {"name": f"policy-{number}"}, "spec": spec}


def _bindings(policies: Iterable[JsonObject]) -> Iterable[Call]:
    for policy in policies:
        spec = {"policyName": policy["metadata"]["name"], "validationActions": ["Deny"]}
        yield Call("POST", f"{_ADMISSION}/validatingadmissionpolicybindings", policy | {"spec": spec})


async def _until_probe_is(run: Runner, number: int, kind: str) -> None:
    """Wait until a policy's probe gets a response of some kind. kube-apiserver reads policies once a second."""
    probe = builtin.pod(run.bench.random(), 0) | {"metadata": {"name": f"{_PROBE}-{number}"}}
    await run.client.until(Call("POST", _DRY_RUN, probe, also=(422,)), lambda response: response["kind"] == kind)


async def _webhooks(run: Runner, kind: str, size: int, config: JsonObject) -> None:
    settings = {"clientConfig": config, "rules": _RULES, "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    webhooks = [{"name": f"check-{number}.example.com", **settings} for number in range(size)]
    path = f"{_ADMISSION}/{kind}webhookconfigurations"
    await run.client.create(path, [{"metadata": {"name": "checks"}, "webhooks": webhooks}])
    await run.settle()
    await run.client.send(_creates(run)[:5], 1)  # These open the connections.
    await run.measure_each(f"create a pod with N {kind} webhooks", size, _creates(run))
    await run.client.call(Call("DELETE", f"{path}/checks"))


def _creates(run: Runner) -> list[Call]:
    return [Call("POST", _DRY_RUN, builtin.pod(run.random, number)) for number in range(run.bench.scaled(50))]
