"""Plans the edits of the samples."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import zip_longest
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import CRD
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey, defined_kind, group_kind, needs_operator
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.samples.variations import Variation, unvaried_fields, variations
from crdkit.explore.scenario import Scenario
from crdkit.explore.traces.histories import Edit
from crdkit.explore.traces.keys import key_of
from crdkit.explore.verdicts.reference import Reference

_BATCH_SIZE: Final = 13


class EditPlan(NamedTuple):
    """The edits of each sample in turn, and the fields that none of them changes, by kind."""

    edits: list[Edit]
    unedited: dict[str, list[str]]


def plan(scenario: Scenario, reference: Reference, kube: KubeVersion) -> EditPlan:
    """Plan the edits of all samples.

    A simulated Job finishes at once. If it is then deleted, no edit reaches it, so each is repeated while it runs.
    """
    last_step = _last_creating_step(scenario, kube)
    crds = {defined_kind(crd): crd for crd in reference.traces[0].crds}
    names: set[str] = set()
    groups = []
    schemas: dict[GroupKind, Node] = {}
    varied: dict[GroupKind, list[Variation]] = {}
    applied = [obj for step in scenario.steps[: last_step + 1] for obj in step.applied]
    for sample in applied:
        kind = group_kind(sample)
        if "name" not in sample["metadata"] or not needs_operator(sample, kube) or kind not in crds:
            continue
        sampler = Sampler(_in_one_version(crds[kind], sample["apiVersion"], kube), sample["apiVersion"])
        found = variations(sample, sampler)
        groups.append(list(_edits_of(sample, _unique_name(sample, names), crds[kind], last_step, found)))
        schemas.setdefault(kind, sampler.root)
        varied.setdefault(kind, []).extend(variation for variation, _ in found)
    unedited = {str(kind): unvaried_fields(schema, varied[kind]) for kind, schema in schemas.items()}
    edits = [edit for row in zip_longest(*groups) for edit in row if edit]
    if jobs := reference.transient_jobs(last_step):
        edits += [replace(edit, id=f"{edit.id}:running", running_jobs=jobs) for edit in edits]
    return EditPlan(edits, {kind: fields for kind, fields in unedited.items() if fields})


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


def _edits_of(
    sample: JsonObject, name: str, crd: JsonObject, step: int, found: Iterable[tuple[Variation, JsonObject]]
) -> Iterator[Edit]:
    key = key_of(sample)
    if crd["spec"]["scope"] == "Cluster":
        key = key._replace(namespace="")
    for variation, edited in found:
        verb = str(variation).split()[0]
        yield Edit(f"edits:{name}:{verb}:{variation.field}", step, key, variation.field, str(variation), edited)


def _in_one_version(crd: JsonObject, api_version: str, kube: KubeVersion) -> CRD:
    """Return a CRD with only one of its versions, since no conversion webhook can be called offline."""
    name = api_version.rpartition("/")[2]
    versions = [version | {"storage": True} for version in crd["spec"]["versions"] if version["name"] == name]
    metadata = {key: crd["metadata"].get(key) for key in ("name", "annotations")}
    spec = crd["spec"] | {"versions": versions, "conversion": None}
    return CRD.from_manifest(crd | {"metadata": metadata, "spec": spec, "status": None}, kube)
