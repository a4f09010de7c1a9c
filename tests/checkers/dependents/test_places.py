"""Each place finds the old versions that an object names, and no others."""

import base64
import gzip
import json

import pytest

from crdkit.checkers.dependents.places import PLACES, Action, Scope, Target
from crdkit.checkers.dependents.survey import survey
from crdkit.checkers.remote.client import ApiError
from scripts.support.crds import build_crd

ADMISSION = "admissionregistration.k8s.io"
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
KOPF = "kopf.zalando.org/last-handled-configuration"


def target():
    crd = build_crd("pool", {}, versions=("v1", "v2"), storage="v2")
    for version, field in zip(crd["spec"]["versions"], ("size", "replicas"), strict=True):
        spec = {"type": "object", "properties": {field: {"type": "integer"}, "image": {"type": "string"}}}
        version["schema"] = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    return Target(crd, ["v2"])


def reference(version, kind="Pool", group="example.com"):
    return {"apiVersion": f"{group}/{version}", "kind": kind}


def annotated(key, value):
    return {"metadata": {"annotations": {key: value if isinstance(value, str) else json.dumps(value)}}}


def rule(*versions, operations=("CREATE",), resource="pools", group="example.com"):
    return {"apiGroups": [group], "apiVersions": [*versions], "operations": [*operations], "resources": [resource]}


def webhooks(*rules):
    return {"webhooks": [{"rules": [each]} for each in rules]}


def record(version, revision=1, status="deployed"):
    release = {"manifest": json.dumps(reference(version) | {"metadata": {"name": "a"}})}
    data = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(release).encode()))).decode()
    labels = {"name": "prod", "status": status, "version": str(revision)}
    metadata = {"name": f"prod.v{revision}", "namespace": "apps", "labels": labels}
    return {"type": "helm.sh/release.v1", "metadata": metadata, "data": {"release": data}}


CASES = [
    ("managedFields", {"metadata": {"managedFields": [reference("v1"), reference("v2"), reference("v0")]}}, "v0 v1"),
    ("last-applied annotation", annotated(LAST_APPLIED, reference("v1")), "v1"),
    ("last-applied annotation", annotated(LAST_APPLIED, reference("v2")), ""),
    ("last-applied annotation", annotated(LAST_APPLIED, "{cut"), ""),
    ("ownerReference", {"metadata": {"ownerReferences": [reference("v1")]}}, "v1"),
    ("ownerReference", {"metadata": {"ownerReferences": [reference("v1", "Lake"), reference("v1", group="a.b")]}}, ""),
    ("kopf state", annotated(KOPF, {"spec": {"size": 1}, "metadata": {"labels": {"a": "b"}}}), "v1"),
    ("kopf state", annotated(KOPF, {"spec": {"image": "web"}}), ""),
    ("kopf state", annotated(KOPF, {"spec": {"replicas": 1}}), ""),
    ("Helm manifest", record("v1"), "v1"),
    ("Helm manifest", record("v2"), ""),
    ("admission rule", webhooks(rule("v1")), "v1"),
    ("admission rule", webhooks(rule("v1", resource="*", operations=["*"]), rule("v2")), "v1"),
    ("admission rule", webhooks(rule("v1", resource="pools/status"), rule("v2")), "v1"),
    ("admission rule", webhooks(rule("v1"), rule("v2")), ""),
    ("admission rule", webhooks(rule("*")), ""),
    ("admission rule", webhooks(rule("v1"), rule("*", resource="*")), "v1"),
    ("admission rule", webhooks(rule("v1", resource="lakes")), ""),
    ("admission rule", webhooks(rule("v1", resource="*", group="*")), ""),
    ("rule or paramKind", {"spec": {"matchConstraints": {"resourceRules": [rule("v1")]}}}, "v1"),
    ("rule or paramKind", {"spec": {"matchResources": {"excludeResourceRules": [rule("v1")]}}}, "v1"),
    ("rule or paramKind", {"spec": {"paramKind": reference("v1")}}, "v1"),
    ("scaleTargetRef", {"spec": {"scaleTargetRef": reference("v1")}}, "v1"),
    ("scaleTargetRef", {"spec": {"scaleTargetRef": {"name": "deployment"}}}, ""),
]


@pytest.mark.parametrize(("name", "obj", "versions"), CASES)
def test_old_versions(name, obj, versions):
    found = [place.old_versions(obj, target()) for place in PLACES if place.name == name]
    assert found
    assert all(each == versions.split() for each in found)


def test_every_place_has_a_case():
    assert {place.name for place in PLACES} == {name for name, _, versions in CASES if versions}


def test_only_metadata_is_repaired():
    assert all(isinstance(place.where, Scope) for place in PLACES if place.action is Action.REPAIR)


class Cluster:
    """The responses of a server with some lists. Any other list is forbidden."""

    def __init__(self, lists):
        self.lists = lists

    def call(self, _method, path, **_):
        def group(name, versions, **kinds):
            verbs = ["list", "watch", "delete"]
            resources = [{"resource": key, "responseKind": {"kind": kinds[key]}, "verbs": verbs} for key in kinds]
            entries = [{"version": version, "resources": resources} for version in versions]
            return {"metadata": {"name": name}, "versions": entries}

        core = group("", ["v1"], namespaces="Namespace", secrets="Secret", events="Event")
        down = {"metadata": {"name": "metrics.k8s.io"}, "versions": [{"version": "v1", "freshness": "Stale"}]}
        groups = {"/api": [core], "/apis": [group("example.com", ["v2", "v1"], pools="Pool"), down]}
        return {"gitVersion": "v1.34.3", "kind": "APIGroupDiscoveryList", "items": groups.get(path)}

    def list(self, path, **_):
        if path not in self.lists:
            raise ApiError(403, "forbidden", {})
        return self.lists[path]


def test_a_survey_has_the_current_revision_and_says_what_it_could_not_list():
    pool = {"metadata": {"name": "a", "namespace": "apps", "managedFields": [reference("v1")]}}
    secrets = [record("v0", 9, "failed"), record("v1", 10), record("v2", 11, "failed")]
    found = survey(Cluster({"/api/v1/secrets": secrets, "/apis/example.com/v1/pools": [pool]}), [target()])
    assert [(str(each), each.version) for each in found.dependents] == [
        ("Release apps/prod", "v1"),
        ("Pool apps/a", "v1"),
    ]
    assert found.describe_unchecked().startswith("cannot list metrics.k8s.io/v1, namespaces: ")
