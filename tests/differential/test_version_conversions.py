"""Takes the steps of each finding of ``crdkit versions test`` on a running server, where it must have its result."""

import itertools
from contextlib import closing

import pytest

import crdkit
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.checkers.comparison import show
from crdkit.checkers.versions.tester.problems import ProblemType
from tests.support.checkers.conversions import BROKEN, QUESTIONABLE, by_spec, found
from tests.support.checkers.crds import load_crd
from tests.support.conversion_webhook import conversion_webhook
from tests.support.differential import Cluster

pytestmark = pytest.mark.slow

CASES = BROKEN | QUESTIONABLE
FAILURES = ("conversion-fails", "unparsable-value", "apply-fails", "metadata-required", "result-pruned")
REJECTIONS = ("result-rejected", "stricter-schema", "invalid-result")


class RequestFailed(Exception):
    """A step got an error. The arguments are the status code and the message."""


class Client:
    """Takes the steps of one finding, with an object of the given ``name``."""

    def __init__(self, cluster, example, name):
        self._cluster = cluster
        self._example = example
        self._name = name
        self._revisions = itertools.count()

    def take(self, step):
        """Take a step, and return the object in its last response. Raises `RequestFailed`."""
        if step.action == "store":
            return None  # The test has changed the CRD.
        obj = step.object or self._example
        path = f"/{self._name}"
        if step.action == "create":
            return self._create(step.version, obj, self._name)
        if step.action == "apply":
            applied = self._named(obj, self._name)
            return self._send("PATCH", step.version, f"{path}?fieldManager=b", applied, "application/apply-patch+yaml")
        if step.action == "label":
            label = {"metadata": {"labels": {"added": "yes"}}}
            return self._send("PATCH", step.version, path, label, "application/merge-patch+json")
        read = self._send("GET", step.version, path)
        if step.action == "copy":
            return self._create(step.version, read, f"{self._name}-copy")
        if step.action == "update":
            edited = read | {name: value for name, value in (step.object or {}).items() if name in ("spec", "status")}
            return self._write_status(step.version, edited, self._send("PUT", step.version, path, edited))
        assert step.action == "get"
        return read

    def take_on_new_revision(self, step):
        """Take a step after a change of the object, since a watch cache converts each revision only once."""
        label = {"metadata": {"labels": {"revision": str(next(self._revisions))}}}
        self._send("PATCH", "v1", f"/{self._name}", label, "application/merge-patch+json")
        return self.take(step)

    def _named(self, obj, name):
        metadata = {key: value for key, value in obj["metadata"].items() if key in ("labels", "annotations")}
        return obj | {"metadata": metadata | {"name": name}}

    def _create(self, version, obj, name):
        return self._write_status(version, obj, self._send("POST", version, "", self._named(obj, name)))

    def _write_status(self, version, obj, stored):
        if "status" not in obj:
            return stored
        return self._send("PUT", version, f"/{stored['metadata']['name']}/status", stored | {"status": obj["status"]})

    def _send(self, method, version, suffix, *body):
        response = self._cluster.send(method, self._cluster.path(version, suffix), *body)
        if response.status >= 300:
            raise RequestFailed(response.status, response.body["message"])
        return response.body


def values_at(value, steps):
    """Return the values of a field, given as the steps of a path such as ``spec.rules[*].ports``."""
    if not steps:
        return [value]
    name, *rest = steps
    if name == "[*]":
        return [inner for item in value for inner in values_at(item, rest)]
    return values_at(value[name], rest) if name in value else [ABSENT]


def check_difference(finding, result, crd):
    steps = finding.field.replace("[*]", ".[*]").split(".")
    sent = next((step.object for step in finding.steps if step.action == "update" and step.object), finding.example)
    before = values_at(crd.default(sent), steps)
    after = values_at(result, steps)
    assert before != after
    if finding.field not in ("metadata.annotations", "spec.config"):  # The result names a single key.
        assert any(
            finding.result.startswith(f"{show(old)} comes back as {show(new)}") for old in before for new in after
        )


def check(finding, client, crd):
    if finding.rule == "order-varies":
        create, *others = finding.steps
        client.take(create)
        results = (client.take_on_new_revision(step) for _ in range(200) for step in others)
        assert any(result["spec"] != finding.example["spec"] for result in results)
        return
    if finding.rule not in (*FAILURES, *REJECTIONS):
        *_, result = map(client.take, finding.steps)
        check_difference(finding, result, crd)
        return
    with pytest.raises(RequestFailed) as failed:
        list(map(client.take, finding.steps))
    code, message = failed.value.args
    if finding.rule in REJECTIONS:
        assert (code, finding.result in message) == (422, True), message
    elif finding.rule == "result-pruned":
        assert (code, finding.result in message) == (500, True), message
    else:
        assert (code, "conversion webhook for" in message) == (500, True), message


@pytest.mark.parametrize("name", CASES)
def test_a_client_runs_into_every_finding(server, name):
    case = CASES[name]
    with closing(server.connect()) as connection, conversion_webhook(case.function or by_spec()) as webhook:
        cluster = Cluster(connection)
        conversion = webhook if case.function else {"strategy": "None"}
        versions = case.manifest()["spec"]["versions"]
        cluster.install(*versions, conversion=conversion)
        crd = load_crd(cluster.installed, server.kube)
        report = crdkit.check_conversion(crd, case.function)
        assert (case.rule, case.field) in found(report, "error" if name in BROKEN else "warning")
        storage = "v1"
        for number, finding in enumerate(finding for finding in report.findings if finding.rule != "not-tested"):
            first = finding.steps[0]
            if (wanted := first.version if first.action == "store" else "v1") != storage:
                storage = wanted
                cluster.install(
                    *(entry | {"storage": entry["name"] == storage} for entry in versions), conversion=conversion
                )
            check(finding, Client(cluster, finding.example, f"example{number}"), crd)
        # The server would otherwise keep calling the webhook, which is about to stop.
        cluster.install(*versions, conversion={"strategy": "None"})


def test_there_is_a_case_for_every_sort_of_finding():
    assert {case.rule for case in CASES.values()} == {rule.id for rule in ProblemType} - {"not-tested", "time-limit"}
