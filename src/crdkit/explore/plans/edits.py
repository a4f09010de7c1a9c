"""Plans the edits of the samples, which are the user's custom resources.

An edit changes one field. The values come from `checkers.samples.variations`, which derives them from the CRD. This
module orders the edits, gives them IDs, and decides how many can share a run.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import islice
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import interleaved
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.manifests.parse.identity import GroupKind, defined_kind, group_kind
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.samples.scalars import changed_text
from crdkit.checkers.samples.variations import Variation, unvaried_fields, variations
from crdkit.explore.plans.samples import Samples
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import Edit
from crdkit.explore.transcripts.secrets import BINARY, decoded, to_manifest
from crdkit.explore.transcripts.transcript import requests_in
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import State

_BATCH_SIZE: Final = 13
"""The most edits that share a run. It only bounds the load on one operator: further edits get another run."""
_MIN_BATCH_SIZE: Final = 4
"""The lower limit of the batch size for an operator that uses much CPU time. Each batch starts the operator twice."""
_BATCH_CPU_SECONDS: Final = 4.0
"""How much work the copies of the samples may give one operator at once. With more, its webhooks can time out."""
_MAX_KEYS: Final = 4
"""How many values of each Secret or ConfigMap are edited. This bounds the work, and later values are not tested."""
_IMMUTABLE: Final = {
    "PersistentVolumeClaim": ("spec",),
    "Deployment": ("spec.selector",),
    "DaemonSet": ("spec.selector",),
    "StatefulSet": ("spec.selector", "spec.serviceName", "spec.podManagementPolicy", "spec.volumeClaimTemplates"),
    "Job": ("spec.template",),
    "Service": ("spec.clusterIP",),
    "RoleBinding": ("roleRef",),
    "ClusterRoleBinding": ("roleRef",),
}
"""The fields whose updates the server rejects or limits, by kind. They only decide the order of the edits."""
_MIN_NAME_LENGTH: Final = 8
"""Shorter names of fields, such as ``name``, are too common to link a sample's field to a child's."""


class EditPlan(NamedTuple):
    """The edits to try, and the fields that they leave untested."""

    edits: list[Edit]
    """The first edit of every sample, then the second edit of every sample, and so on."""
    unedited: dict[str, list[str]]
    """For each kind, the fields that no edit changes."""


def plan(samples: Samples, reference: Reference, kube: KubeVersion) -> EditPlan:
    """Plan the edits of all samples, and of the Secrets and ConfigMaps that they depend on.

    A simulated Job finishes at once. If the operator then deletes it, no edit ever meets the Job. So for such an
    operator, each edit is planned a second time, with the Jobs kept running.
    """
    crds = {defined_kind(crd): crd for crd in reference.transcripts[0].crds}
    objects = [obj for obj in samples.custom if group_kind(obj) in crds] + samples.dependencies()
    immutable = list(_immutable_fields(reference.states[samples.last_step]))
    groups = []
    schemas: dict[GroupKind, Node] = {}
    varied: dict[GroupKind, list[Variation]] = {}
    for obj, name in zip(objects, samples.names_in_ids(objects), strict=True):
        kind = group_kind(obj)
        if kind in crds:
            sampler = Sampler(_in_one_version(crds[kind], obj["apiVersion"], kube), obj["apiVersion"])
            found = _likeliest_first(variations(obj, sampler), obj, immutable)
            schemas.setdefault(kind, sampler.root)
            varied.setdefault(kind, []).extend(variation for variation, _ in found)
        else:
            found = list(islice(_data_variations(obj), _MAX_KEYS))
        groups.append(list(_numbered(_edit(samples, name, variation, edited) for variation, edited in found)))
    unedited = {str(kind): unvaried_fields(schema, varied[kind]) for kind, schema in schemas.items()}
    edits = list(interleaved(groups))
    if jobs := reference.transient_jobs(samples.last_step):
        edits += [replace(edit, id=f"{edit.id}:running", running_jobs=jobs) for edit in edits]
    return EditPlan(edits, {kind: fields for kind, fields in unedited.items() if fields})


def batch_size(samples: Samples, reference: Reference) -> int:
    """Return how many edits can share a run, each in its own copy of the samples' namespace.

    The result is 1 unless the operator watches all namespaces, and writes only in that of the samples. An operator that
    uses much CPU time gets smaller batches.
    """
    namespace = samples.namespace_to_copy()
    steps = reference.transcripts[0].steps[1 : samples.last_step + 1]
    written = {request.target.namespace for request in requests_in(steps) if request.changed}
    if not namespace or written - {namespace}:
        return 1
    cpu_seconds = reference.transcripts[0].cpu_seconds
    if cpu_seconds * _BATCH_SIZE <= _BATCH_CPU_SECONDS:
        return _BATCH_SIZE
    return max(_MIN_BATCH_SIZE, int(_BATCH_CPU_SECONDS / cpu_seconds))


def _immutable_fields(state: State) -> Iterator[tuple[FieldPath, Json]]:
    """Yield the path and the value of each scalar in the objects that cannot be updated freely."""
    for key in state.keys:
        for path in map(paths.parse, _IMMUTABLE.get(key.group_kind.kind, ())):
            yield from paths.scalars(paths.get(state.first(key), path), path)


def _likeliest_first(
    found: list[tuple[Variation, JsonObject]], sample: JsonObject, immutable: list[tuple[FieldPath, Json]]
) -> list[tuple[Variation, JsonObject]]:
    """Order variations by taking turns between three groups: likely to reach an ``immutable`` field, enums, the rest.

    An operator often fails to apply an edit that ends up in an immutable field of a child. A sample's field probably
    does if it has the same value as such a field, or if its name begins that field's name. For example,
    ``spec.storageClass`` probably becomes a claim's ``storageClassName``.
    """
    values = {value for _, value in immutable if isinstance(value, str)}
    names = {str(step) for path, _ in immutable for step in path}
    reaching = []
    enums = []
    others = []
    for variation, edited in found:
        name = str(variation.path[-1])
        value = paths.get(sample, variation.path)
        has_name = len(name) >= _MIN_NAME_LENGTH and any(other.startswith(name) for other in names)
        has_value = isinstance(value, str) and value in values
        if (has_name or has_value) and isinstance(variation.value, str | list):
            reaching.append((variation, edited))
        elif variation.is_enum:
            enums.append((variation, edited))
        else:
            others.append((variation, edited))
    return list(interleaved([reaching, enums, others]))


def _numbered(edits: Iterable[Edit]) -> Iterator[Edit]:
    """Yield some edits with different IDs. The second value for a field gets the suffix ``:2``."""
    counts: Counter[str] = Counter()
    for edit in edits:
        counts[edit.id] += 1
        yield edit if counts[edit.id] == 1 else replace(edit, id=f"{edit.id}:{counts[edit.id]}")


def _edit(samples: Samples, name: str, variation: Variation, edited: JsonObject) -> Edit:
    """Return the history for a variation. The description of a Secret's edit leaves out the value."""
    key = samples.stored_key(edited)
    description = str(variation)
    if key.group_kind == keys.SECRET:
        description = f"change {variation.field}"
    verb = "remove" if variation.value is ABSENT else "set"
    history_id = f"edits:{name}:{verb}:{variation.field}"
    is_at_home = key.namespace == samples.namespace_to_copy()
    return Edit(
        history_id, samples.last_step, key, variation.path, description, edited, is_at_home, is_guess=variation.is_guess
    )


def _data_variations(manifest: JsonObject) -> Iterator[tuple[Variation, JsonObject]]:
    """Yield a change of each value in a Secret or a ConfigMap that is text, with the changed manifest."""
    texts = dict(manifest.get("data") or {})
    if group_kind(manifest) == keys.SECRET:
        texts = {name: decoded(value or "") for name, value in texts.items()} | (manifest.get("stringData") or {})
    plain = {name: value for name, value in manifest.items() if name != "stringData"} | {"data": texts}
    for name, text in texts.items():
        if not text.startswith(BINARY):
            edited = to_manifest(Variation(ROOT / "data" / name, changed_text(text)).apply(plain))
            yield Variation(ROOT / "data" / name, edited["data"][name]), edited


def _in_one_version(crd: JsonObject, api_version: str, kube: KubeVersion) -> InternalCRD:
    """Return a CRD with only one of its versions, since no conversion webhook can be called offline."""
    name = api_version.rpartition("/")[2]
    versions = [version | {"storage": True} for version in crd["spec"]["versions"] if version["name"] == name]
    metadata = {key: crd["metadata"].get(key) for key in ("name", "annotations")}
    spec = crd["spec"] | {"versions": versions, "conversion": None}
    return InternalCRD.from_manifest(crd | {"metadata": metadata, "spec": spec, "status": None}, kube)
