"""The steps of three histories: a reference, the deletion of a child, and an upgrade.

Each procedure raises `StepFailed` if it ends early.
"""

from dataclasses import replace
from typing import Final, override

from crdkit.apiextensions.crd.defaulting import storage_versions
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import defined_kind, group_kind, needs_operator, object_key
from crdkit.explore.runs.attempt import SoleAttempt, StepFailed
from crdkit.explore.runs.run import Run
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import Deletion, ReferenceRun, Upgrade
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Phase, Transcript
from crdkit.simulation.recorder import MissingRule
from crdkit.testing import Rejected

_REVISIONS_APART: Final = 10
"""How many more Events each reference run writes before it starts than the previous reference run.

Each write raises the cluster's resourceVersion. If the operator copies a resourceVersion into an annotation, the
references then disagree on that annotation, and it is masked as random. The number is a margin, so that a few more
writes of the operator in one run do not cancel the lead.
"""
_KEPT_BY_UPGRADES: Final = (keys.CRD, keys.NAMESPACE)
"""The kinds that an upgrade does not delete, even if the new release no longer has the object.

To delete a CRD or a Namespace would also delete the samples in it, and the operator would be blamed for that.
"""


class ReferenceAttempt(SoleAttempt):
    """An attempt at a reference run. Its transcript has three things that other transcripts lack.

    - The *gaps*: what the operator relies on but crdkit does not simulate, such as a command that it runs in a pod.
    - The CRDs of the samples, from which the edits are planned.
    - The operator's CPU time, which decides how many edits share a run.
    """

    crds: tuple[JsonObject, ...] = ()
    cpu_seconds = 0.0

    @override
    def transcript(self) -> Transcript:
        simulation = self.run.server.simulation
        gaps = simulation.gaps()
        # The setup warnings name each rule that has matched no pod. With a previous release, some rules are for its
        # images, which a reference never runs. They would be reported as unused by mistake, so the setup warnings are
        # left out.
        if not self.run.setup.previous:
            gaps += simulation.setup_warnings()
        return replace(
            super().transcript(),
            gaps=list(map(str, gaps)),
            missing_rules=[str(gap) for gap in gaps if isinstance(gap, MissingRule)],
            crds=list(self.crds),
            cpu_seconds=self.cpu_seconds,
        )


def follow_scenario(attempt: ReferenceAttempt, history: ReferenceRun) -> None:
    """Perform all steps of the scenario, as a reference.

    The references show which values are random, so they must not agree by chance. Each therefore begins with another
    resourceVersion and after another delay, in case the operator copies a resourceVersion or the time into an object.

    After a rejection, the run goes on for as long as the steps apply objects, so that it meets all problems at once.
    """
    run = attempt.run
    timing = run.setup.timing
    for number in range(history.number * _REVISIONS_APART):
        run.server.apply({"apiVersion": "v1", "kind": "Event", "metadata": {"name": f"{number}"}, "involvedObject": {}})
    cpu_at_start = 0.0
    for index, step in enumerate(run.setup.scenario.steps):
        if index == 1:
            cpu_at_start = run.operator.programs.usage().seconds
            with attempt.recording_failure():
                run.poll(history.number * timing.stagger)
        if attempt.transcript().has_failed and not step.applied:
            return
        try:
            attempt.perform(index)
        except StepFailed as error:
            if not isinstance(error.__cause__, Rejected):
                raise
        attempt.wait(timing.reference_quiet)
        if kinds := set(map(group_kind, step.applied)):  # The operator may delete a CRD with the samples.
            attempt.crds += tuple(crd for crd in run.server.list(str(keys.CRD)) if defined_kind(crd) in kinds)
    attempt.cpu_seconds = run.operator.programs.usage().seconds - cpu_at_start


def delete_child(attempt: SoleAttempt, history: Deletion) -> None:
    """Follow the scenario, and delete one of the operator's objects."""
    attempt.follow(history.step)
    attempt.recorder.begin("the deletion", Phase.DELETION, history.step)
    objects = [obj for obj in attempt.run.journal.objects.values() if keys.fits(key_of(obj), history.key)]
    with attempt.recording_failure():
        attempt.run.cluster.delete(objects[:1])
    attempt.wait()


class UpgradeAttempt(SoleAttempt):
    """An attempt that also records, after the upgrade, how the custom resources appear to a client."""

    @override
    def capture(self) -> None:
        super().capture()
        step = self.recorder.steps[-1]
        if step.phase is not Phase.UPGRADE:
            return
        versions = _storage_version_by_kind(self.run)
        step.unusable = []
        for index, stored in enumerate(step.snapshot.objects):
            if needs_operator(stored, self.run.setup.kube):
                obj, problem = _read_and_update(self.run, stored, versions.get(str(group_kind(stored)), ""))
                step.snapshot.objects[index] = obj
                if problem:
                    step.unusable.append((key_of(stored), problem))


def upgrade(attempt: UpgradeAttempt, history: Upgrade) -> None:
    """Follow the scenario with the previous release, and switch to the current one."""
    quiet = attempt.run.setup.timing.reference_quiet
    for index in range(history.step + 1):
        attempt.perform(index, Phase.PREVIOUS_RELEASE)
        attempt.wait_or_fail(quiet)
    attempt.recorder.begin("the upgrade", Phase.UPGRADE, history.step)
    with attempt.recording_failure():
        _switch(attempt.run)
    attempt.wait(quiet)


def _switch(run: Run) -> None:
    """Replace the manifests and the operator, as ``helm upgrade`` would. Raises `Rejected` or `ExploreError`."""
    release = run.setup.release
    kept = set(map(object_key, release.manifests))
    removed = [obj for obj in run.cluster.release.manifests if object_key(obj) not in kept]
    run.cluster.delete([obj for obj in removed if group_kind(obj) not in _KEPT_BY_UPGRADES])
    run.installer.begin_upgrade(release.documents)
    run.operator.stop()
    run.start(release)


def _storage_version_by_kind(run: Run) -> dict[str, str]:
    """Return the storage version of each CRD, by ``Kind.group``."""
    versions = {}
    for obj in run.journal.objects.values():
        if group_kind(obj) == keys.CRD:
            versions[str(defined_kind(obj))] = storage_versions(obj["spec"])[0]
    return versions


def _read_and_update(run: Run, stored: JsonObject, version: str) -> tuple[JsonObject, str]:
    """Return a custom resource as a client reads it, and why it cannot be read or updated, or an empty string.

    The stored object has the version and the defaults of the previous release, which no client sees. The update is a
    dry run. It fails, for example, if the new release's webhook rejects the old object.
    """
    key = key_of(stored)
    try:
        resource = run.server.resolve(f"{key.group_kind.kind}.{version}.{key.group_kind.group}")
    except Rejected:  # The storage version need not be served.
        return stored, ""
    path = resource.path(key.namespace or None, key.name)
    read = run.server.request("GET", path)
    if read.code != 200:
        return stored, f"cannot be read: {read.body['message']}"
    patch = {"metadata": {"annotations": {"crdkit/upgraded": "yes"}}}
    update = run.server.request("PATCH", f"{path}?dryRun=All", patch)
    if update.code != 200:
        return read.body, f"cannot be updated: {update.body['message']}"
    return read.body, ""
