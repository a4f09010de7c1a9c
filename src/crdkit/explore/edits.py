"""Edits: a sample is created, edited and edited back. Each result must equal a fresh create of the same object.

The fresh creates are made on a second cluster, so that the namespaces, and any hashes of them, are the same.
"""

from __future__ import annotations

import re
import zlib
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any, Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import CRD
from crdkit.checkers.manifests.identity import defined_kind, group_kind, needs_operator
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.samples.variations import Variation, variations
from crdkit.explore import reference
from crdkit.explore.comparison import Difference, complaint, differences, differences_after_change, notes, ready_pods
from crdkit.explore.journal import rejections
from crdkit.explore.operator import Crashed
from crdkit.explore.run import Context, Result, Run, Split
from crdkit.explore.scenario import ExploreError, Step
from crdkit.explore.state import State, format_path, label
from crdkit.testing import Rejected

BATCH: Final = 13
QUIET_SECONDS: Final = 1.0
HURRIED_SECONDS: Final = 3.0
"""How much longer than a create an edit may take at first. A rerun has the whole patience."""
_COPIED_KINDS: Final = ("Secret", "ConfigMap", "ServiceAccount")
_UNREACHABLE: Final = re.compile(
    r"dial (tcp|udp)|failure in name resolution|Name or service not known|Cannot connect to"
)
_PANIC: Final = re.compile(r"(?i)observed a panic|panic: ")


class Edit(NamedTuple):
    """A variation of one of the scenario's custom resources, and the object that it results in."""

    sample: JsonObject
    variation: Variation
    edited: JsonObject

    @property
    def id(self) -> str:
        """The value of ``--only`` that selects this edit."""
        name = label(self.sample).replace(" default/", " ").replace(" ", "/")
        return ":".join(["edits", name, *str(self.variation).split()[:2]])

    def __str__(self) -> str:
        return f"An edit of {self.sample['kind']} {self.sample['metadata']['name']}: {self.variation}."


def _base(context: Context) -> list[Step]:
    """Return the steps that create the samples: those up to the first custom resource, and applies of new objects."""
    steps, kube = context.scenario.steps, context.settings.kube
    end = next((at for at, it in enumerate(steps, 1) if any(needs_operator(obj, kube) for obj in it.applied)), 0)
    while 0 < end < len(steps) and steps[end].applied:
        if any(context.expected[end - 1].group(label(obj)) for obj in steps[end].applied if "name" in obj["metadata"]):
            break
        end += 1
    return steps[:end]


def plan(context: Context) -> list[Edit]:
    """Return the edits of each sample in turn, the most promising first."""
    base, groups = _base(context), []
    stored = [group[0] for group in context.expected[len(base) - 1].objects.values()]
    crds = {defined_kind(obj): obj for obj in stored if obj["kind"] == "CustomResourceDefinition"}
    for sample in (obj for step in base for obj in step.applied if "name" in obj["metadata"]):
        if needs_operator(sample, context.settings.kube) and (crd := crds.get(group_kind(sample))):
            sampler = Sampler(_in_one_version(crd, sample["apiVersion"], context.settings.kube), sample["apiVersion"])
            groups.append([Edit(sample, *each) for each in variations(sample, sampler)])
    return [edit for row in zip_longest(*groups) for edit in row if edit]


def _in_one_version(crd: JsonObject, api_version: str, kube: KubeVersion) -> CRD:
    """Return a CRD with only one of its versions, since no conversion webhook can be called offline."""
    versions = [it | {"storage": True} for it in crd["spec"]["versions"] if api_version.endswith(f"/{it['name']}")]
    metadata = {key: crd["metadata"].get(key) for key in ("name", "annotations")}
    spec = crd["spec"] | {"versions": versions, "conversion": None}
    return CRD.from_manifest(crd | {"metadata": metadata, "spec": spec, "status": None}, kube)


def batch(context: Context) -> int:
    """Return how many edits can share a run. Each needs a namespace that the operator watches and stays within."""
    base = _base(context)
    requests = [each for each in context.references[0].requests if each.step < len(base)]
    namespaces = {obj["metadata"]["namespace"] for step in base for obj in step.applied}
    namespaces |= {each.target.namespace for each in requests if each.step and each.changed}
    watched = {each.object.split()[0] for each in requests if each.target.verb == "watch" and each.target.namespace}
    is_confined = any(obj["kind"] in watched for obj in base[-1].applied)
    return BATCH if len(namespaces) == 1 and not is_confined and all(step.applied for step in base[1:]) else 1


def perform(context: Context, edits: Sequence[Edit]) -> Iterator[Result]:
    """Try some edits in one pair of runs. Raises `Split` if they must be tried apart."""
    times = [it.seconds for it in context.references[0].requests if 0 < it.step < len(_base(context)) and it.changed]
    hurried = HURRIED_SECONDS + max(times, default=0) - min(times, default=0)
    seconds = context.patience if context.is_rerun else min(hurried, context.patience)
    with context.run() as fresh, context.run() as updated:
        trials = [_Trial(each, fresh, updated, is_alone=len(edits) == 1) for each in edits]
        try:
            _create(fresh, trials, seconds)
            if context.jobs == 1:  # Two operators might need the same ports.
                fresh.settle(reference.QUIET_SECONDS)
                fresh.operator.programs.kill()
            _create(updated, trials, context.patience)
            if lacking := [name for trial in _open(trials) for name in trial.lacking()]:
                raise Split(1) if trials[1:] else ExploreError(f"an undisturbed run has no working {lacking[0]}")
            for is_undo in (False, True):
                _change(updated, trials, seconds, is_undo=is_undo, others=[fresh] if context.jobs > 1 else [])
        except Crashed as error:
            if not fresh.journal.step or (updated.after and not updated.journal.step):  # No sample existed yet.
                raise
            if not trials[1:]:
                crashed = updated if updated.operator.programs.exit_status() is not None else fresh
                trials[0].finish(crashed, [Difference("crash", "the run", detail=str(error))])
        yield from (trial.result for trial in trials if trial.result)
        if _open(trials):
            raise Split((len(_open(trials)) + 1) // 2)


def _open(trials: Sequence[_Trial]) -> list[_Trial]:
    return [each for each in trials if each.result is None]


def _create(run: Run, trials: Sequence[_Trial], seconds: float) -> None:
    for index, step in enumerate(_base(run.context) if _open(trials) else ()):
        (run.begin_step if step.applied else run.perform)(index)
        for trial in _open(trials) if step.applied else ():
            trial.apply(run, step.applied, is_edited=run is trial.fresh)
        run.converge(lambda: all(it.is_created(run) for it in _open(trials)), seconds, QUIET_SECONDS)


def _change(run: Run, trials: Sequence[_Trial], seconds: float, *, is_undo: bool, others: Sequence[Run]) -> None:
    """Make the edits or undo them, and finish those that go wrong. After undoing them, all are finished."""
    if _open(trials):
        run.begin_change("undoing the edit" if is_undo else "the edit")
        for trial in _open(trials):
            trial.before.append(trial.state(run))
            trial.apply(run, [trial.edit.sample], is_edited=not is_undo)
        run.converge(lambda: not [it for it in _open(trials) if it.needs_time()], seconds, QUIET_SECONDS, others)
        # A write outside the copies of the namespace cannot be attributed to an edit.
        written = {
            it.target.namespace for each in (run, trials[0].fresh) for it in each.requests() if it.step and it.changed
        }
        if trials[1:] and written - {each.namespace for each in trials}:
            raise Split((len(trials) + 1) // 2)
        for trial in _open(trials):
            trial.conclude()


class _Trial:
    """An edit in the run that creates its object ``fresh``, and in the one in which that is ``updated``."""

    def __init__(self, edit: Edit, fresh: Run, updated: Run, *, is_alone: bool) -> None:
        self.edit, self.fresh, self.updated = edit, fresh, updated
        self._home = edit.sample["metadata"]["namespace"]
        self.namespace = "" if is_alone else f"edit-{zlib.crc32(edit.id.encode()):08x}"
        """Where the samples are copied to, if other edits share the run."""
        fresh.context.masks.copies |= {self.namespace: self._home} if self.namespace else {}
        self._steps, self._notes, self._was_slow = _base(fresh.context), list[str](), False
        self._created = fresh.context.expected[len(self._steps) - 1]
        name = label(edit.sample)
        self._sample = name if self._created.group(name) else name.replace(f" {self._home}/", " ")
        self.before: list[State] = []
        """The objects before the edit, and before it is undone."""
        self.result: Result | None = None

    def state(self, run: Run) -> State:
        """Return the objects of this edit in one of the runs."""
        return run.journal.state(self.namespace)

    def apply(self, run: Run, objects: Sequence[JsonObject], *, is_edited: bool) -> None:
        """Apply objects of the scenario. The trial ends if the CRD or a webhook rejects them."""
        objects = [self.edit.edited if is_edited and it is self.edit.sample else it for it in objects]
        if self.namespace and run.journal.step == 1:
            labels = run.server.get("Namespace", self._home)["metadata"]["labels"]
            setup = [it for it in run.context.release.manifests if it["kind"] in _COPIED_KINDS]
            objects += [it for it in setup if it["metadata"].get("namespace", "default") == self._home]
            objects.append(
                {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace, "labels": labels}}
            )
        place = {"namespace": self.namespace} if self.namespace else {}
        try:
            run.server.apply([obj | {"metadata": obj["metadata"] | place} for obj in objects])
        except Rejected as error:
            if not (is_edited or self.before):
                raise Split(1) if self.namespace else ExploreError(f"{run.after} failed: {error}") from error
            self._notes.append(f"{'the edit' if is_edited else run.after} is rejected: {error}")
            self.finish(run, cause="rejected", inconclusive=f"a webhook failed: {error}" * (error.code >= 500))

    def is_created(self, run: Run) -> bool:
        """Return whether the current step of the scenario is complete."""
        step = self._steps[run.journal.step]
        conditions = [it._replace(namespace=self.namespace or it.namespace) for it in step.conditions]
        is_last = run is self.updated and step is self._steps[-1]
        return not (run.unmet(conditions) or self.state(run).unfinished() or (is_last and self.lacking()))

    def lacking(self) -> list[str]:
        """Return the objects of the reference that the unedited samples have not led to, or that lack ready pods."""
        expected, actual = self._created, self.state(self.updated)
        names = expected.names - self.updated.context.expected[0].names
        wanted, got = ready_pods(expected), ready_pods(actual)
        own = sorted(it for it in names if not self.namespace or f" {self._home}/" in it)
        return [it for it in own if len(actual.group(it)) < len(expected.group(it)) or wanted.get(it) != got.get(it)]

    def needs_time(self) -> bool:
        """Return whether the edit or its undoing has yet to take effect."""
        found, excuse = self._compare()
        is_pending = not excuse and bool(any(not it.is_minor for it in found) or self.state(self.updated).unfinished())
        self._was_slow |= is_pending
        return is_pending

    def conclude(self) -> None:
        """Add the notes, and finish the trial if it has gone wrong or the edit has been undone."""
        (found, excuse), run, is_undo = self._compare(), self.updated, len(self.before) > 1
        self._notes += [excuse] if excuse else notes([it for it in found if not self._is_spec(it)])
        # A program that writes the spec back may drop zero values, or keep defaults that depend on the first version.
        spec = [it.path for it in found if self._is_spec(it) and {it.actual, it.expected} - {None, "false", "0", '""'}]
        major = sorted((it for it in found if not (excuse or it.is_minor)), key=self._rank)
        if panics := [it for each in (self.fresh, run) for it in self._output(each).splitlines() if _PANIC.search(it)]:
            self.finish(run, [Difference("crash", "the run", detail=f"the operator panics: {panics[0][:400]}")])
        elif major and (obstacle := self._needs_application()):
            self.finish(run, inconclusive=f"{run.after} needs a running application: {obstacle[:200]}")
        elif major and major[0].rule == "rejected":
            self.finish(run, major, cause=("rejected", major[0].object.split()[0]))
        elif major and spec:
            self.finish(run, inconclusive=f"the operator or a webhook keeps its own {format_path(spec[0])}")
        elif major:
            name, path = major[0].object, major[0].path
            is_ignored = not (is_undo or name == self._sample or self._differ(self.before[0], self.state(run)))
            self.finish(run, major, cause=self._sample if is_ignored else (name.split()[0], path[:4]))
        elif is_undo:
            self.finish(run)
        elif not (excuse or self._differ(self.before[0], self.state(self.fresh))):
            self._notes.append("has no effect on other objects")

    def _compare(self) -> tuple[list[Difference], str]:
        """Return the differences from the fresh create, or after the undo from the original, and any excuse."""
        original, fresh, actual = self.before[0], self.state(self.fresh), self.state(self.updated)
        if len(self.before) > 1:
            found = differences_after_change(original, actual, fresh, self.before[1])
        elif reason := self._why_unusable(fresh):
            return [], f"the CRD accepts an object that the operator cannot create either: {reason[:300]}"
        else:
            found = differences_after_change(fresh, actual, original, original)
            if _unready(fresh) - _unready(original):  # The create may be waiting for pods that never start.
                found = [it for it in found if it.rule != "extra"]
            if _unready(fresh):  # Such pods also block a rollout, which shows in the status.
                found = [it._replace(is_minor=True) if it.path[:1] == ("status",) else it for it in found]
        found = [it._replace(is_minor=True) if self._is_spec(it) else it for it in found]
        found = self.updated.failing_writes(found, self.namespace) + found
        children = {each.object for each in found if not each.is_minor} - {self._sample}
        writes = (it for it in self.updated.requests(self.namespace) if it.step == self.updated.journal.step)
        failed = {actual.masks.original(it.object) for it in writes if it.is_write and it.code >= 400}
        has_deleted = any(not it.startswith("Pod ") for it in actual.deletions - self.before[-1].deletions)
        if not children or children & failed or has_deleted:  # An error in the status is then no refusal.
            return found, ""
        statuses = self.before[-1].get(self._sample), actual.get(self._sample)
        refusal = complaint(*statuses, any_condition=not self._differ(self.before[-1], actual))
        return found, refusal and f"the status refuses {self.updated.after}: {refusal}"

    def _why_unusable(self, fresh: State) -> str:
        """Return why the operator cannot even create the edited object, if that is so."""
        original, context = self.before[0], self.fresh.context
        requests = self.fresh.requests(self.namespace)
        usual = {it.target[:4] for it in rejections(context.references[0].requests)}
        reasons = [it.message for it in rejections(requests) if it.target[:4] not in usual] + fresh.unfinished()
        if original.names - fresh.names:
            known = context.references[0].output.replace(self._home, self.namespace or self._home)
            reasons += [line for line, _ in reference.logged_errors(self._output(self.fresh), known)]
            reasons.append(complaint(original.get(self._sample), fresh.get(self._sample), any_condition=True))
            reasons += [] if any(it.step and it.code == 201 for it in requests) else ["it creates nothing"]
        return next(filter(None, reasons), "")

    def _needs_application(self) -> str:
        """Return a failure to reach a pod, of a sort that the undisturbed runs did not have."""
        run = self.updated
        streams = (it for it in run.requests(self.namespace) if it.target.subresource in ("exec", "portforward"))
        match = not _UNREACHABLE.search(run.context.references[0].output) and _UNREACHABLE.search(self._output(run))
        return next((it.message for it in streams if it.is_rejected), match[0] if match else "")

    def _rank(self, it: Difference) -> tuple[bool, bool, bool]:
        """Order differences from the likely cause to its consequences."""
        is_consequence = it.object == self._sample or it.object.startswith("PersistentVolumeClaim ")
        return it.rule != "rejected", is_consequence, it.rule != "missing"

    def _is_spec(self, difference: Difference) -> bool:
        return difference.object == self._sample and difference.path[:1] == ("spec",)

    def _differ(self, before: State, after: State) -> bool:
        return any(each.object != self._sample for each in differences(before, after))

    def _output(self, run: Run) -> str:
        return "\n".join(line for line in run.operator.programs.output().splitlines() if self.namespace in line)

    def finish(self, run: Run, found: Sequence[Difference] = (), **details: Any) -> None:
        """Set the result, with only the requests and the output that concern this edit."""
        self.result = run.result(self.edit, found, notes=self._notes, was_slow=self._was_slow, **details)
        self.result.requests, self.result.output = run.requests(self.namespace), self._output(run)


def _unready(state: State) -> set[str]:
    return {name for name, (ready, desired) in ready_pods(state).items() if ready < desired}
