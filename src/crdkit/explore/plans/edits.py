"""Plans the edits of the samples."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import zip_longest
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import CRD
from crdkit.checkers.manifests.identity import ObjectKey, defined_kind, group_kind, needs_operator
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.samples.variations import variations
from crdkit.explore.scenario import Scenario
from crdkit.explore.traces.histories import Edit
from crdkit.explore.traces.keys import key_of
from crdkit.explore.verdicts.reference import Reference

_BATCH_SIZE: Final = 13


def plan(scenario: Scenario, reference: Reference, kube: KubeVersion) -> list[Edit]:
    """Return the edits of each sample in turn."""
    last_step = _last_creating_step(scenario, kube)
    crds = {defined_kind(crd): crd for crd in reference.traces[0].crds}
    names: set[str] = set()
    groups = []
    for step in scenario.steps[: last_step + 1]:
        for sample in step.applied:
            if "name" in sample["metadata"] and needs_operator(sample, kube) and group_kind(sample) in crds:
                name = _unique_name(sample, names)
                groups.append(list(_edits_of(sample, name, crds[group_kind(sample)], last_step, kube)))
    return [edit for row in zip_longest(*groups) for edit in row if edit]


def batch_size(scenario: Scenario, reference: Reference, kube: KubeVersion) -> int:
    """Return how many edits can share a run. Each needs a namespace that the operator watches and stays within."""
    last_step = _last_creating_step(scenario, kube)
    steps = scenario.steps[1 : last_step + 1]
    recorded = reference.traces[0].steps[: last_step + 1]
    namespaces = {obj["metadata"]["namespace"] for step in steps for obj in step.applied}
    namespaces |= {request.target.namespace for step in recorded[1:] for request in step.requests if request.changed}
    kinds = {group_kind(obj) for step in steps for obj in step.applied if needs_operator(obj, kube)}
    for request in (request for step in recorded for request in step.requests):
        if request.target.verb == "watch" and request.target.namespace and request.key.group_kind in kinds:
            return 1
    if len(namespaces) == 1 and all(step.applied for step in steps):
        return _BATCH_SIZE
    return 1


def _last_creating_step(scenario: Scenario, kube: KubeVersion) -> int:
    """Return the step with the first custom resource, or the last of the applies of new objects that follow it."""
    last = 0
    seen: set[ObjectKey] = set()
    for index, step in enumerate(scenario.steps):
        applied = {key_of(obj) for obj in step.applied if "name" in obj["metadata"]}
        if last and (not applied or applied & seen):
            break
        if last or any(needs_operator(obj, kube) for obj in step.applied):
            last = index
        seen |= applied
    return last


def _unique_name(sample: JsonObject, taken: set[str]) -> str:
    """Return the name of a sample in the IDs of its edits, and add it to those that are ``taken``."""
    key = key_of(sample)
    place = key.name if key.namespace == "default" else f"{key.namespace}/{key.name}"
    name = f"{key.group_kind.kind}/{place}"
    if name in taken:
        name = f"{key.group_kind}/{place}"
    taken.add(name)
    return name


def _edits_of(sample: JsonObject, name: str, crd: JsonObject, step: int, kube: KubeVersion) -> Iterator[Edit]:
    key = key_of(sample)
    if crd["spec"]["scope"] == "Cluster":
        key = key._replace(namespace="")
    sampler = Sampler(_in_one_version(crd, sample["apiVersion"], kube), sample["apiVersion"])
    for variation, edited in variations(sample, sampler):
        verb = str(variation).split()[0]
        yield Edit(f"edits:{name}:{verb}:{variation.field}", step, key, variation.field, str(variation), edited)


def _in_one_version(crd: JsonObject, api_version: str, kube: KubeVersion) -> CRD:
    """Return a CRD with only one of its versions, since no conversion webhook can be called offline."""
    name = api_version.rpartition("/")[2]
    versions = [version | {"storage": True} for version in crd["spec"]["versions"] if version["name"] == name]
    metadata = {key: crd["metadata"].get(key) for key in ("name", "annotations")}
    spec = crd["spec"] | {"versions": versions, "conversion": None}
    return CRD.from_manifest(crd | {"metadata": metadata, "spec": spec, "status": None}, kube)
