"""The procedure of edits: one run creates each edited sample, and another creates, edits and restores the original.

The run that creates the edited sample directly is called ``fresh``, and the run with the edit is called ``updated``.
Each run has a cluster of its own, so both can use the same namespace. That makes their results comparable even if the
operator puts the namespace, or a hash of it, into the objects that it creates.

Several edits can share a pair of runs, each with a *copy* of the samples in a namespace of its own. That works only
while everything that the operator does can be attributed to one copy. Otherwise the batch ends. An edit that has
differed in a shared run, or was not finished there, is tried again alone.
"""

import time
import zlib
from collections.abc import Collection, Sequence
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.checkers.manifests.parse.identity import ObjectKey, group_kind
from crdkit.explore.runs.attempt import Attempt, Supervisor, failure_of, wait_for_any
from crdkit.explore.runs.operator import Crashed
from crdkit.explore.runs.recorder import Recorder
from crdkit.explore.runs.run import Run
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.fields import json_patch
from crdkit.explore.transcripts.histories import Edit
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.keys import JOB_NAME_LABEL, MAX_GENERATED_PREFIX, is_pattern
from crdkit.explore.transcripts.output import is_panic, is_webhook_failure
from crdkit.explore.transcripts.transcript import Line, Phase
from crdkit.simulation.objects import with_metadata
from crdkit.testing import Rejected

_LOG_DELAY_SECONDS: Final = 0.25
"""How long to wait for a failed webhook's panic to appear in the output."""
_FRESH_WAIT_SECONDS: Final = 10.0
"""How long a fresh create gets for a ``wait`` between two steps. With some edits, that wait never ends."""


class _EditAttempt(Attempt):
    """An attempt at an edit, in the samples' own namespace or in a copy."""

    def __init__(self, edit: Edit, updated: Run, fresh: Run, *, is_copy: bool) -> None:
        self.edit = edit
        self.namespace = ""
        self._home = edit.edited["metadata"]["namespace"]
        self._original: JsonObject = {}
        """The stored object before the edit."""
        if is_copy:
            self.namespace = f"edit-{zlib.crc32(edit.id.encode()):08x}"
            updated.journal.aliases[self.namespace] = self._home
            fresh.journal.aliases[self.namespace] = self._home
        self.fresh_recorder = Recorder(fresh, self.namespace)
        super().__init__(edit, Recorder(updated, self.namespace), self.fresh_recorder)

    def create(self, recorder: Recorder, index: int) -> None:
        """Perform one of the steps that create the samples. Raises `Rejected`, `ValueError` or `ExploreError`."""
        recorder.begin_scenario_step(index)
        self._perform(recorder.run, index, is_edited=recorder is self.fresh)

    def _perform(self, run: Run, index: int, *, is_edited: bool) -> None:
        objects = list(run.setup.scenario.steps[index].applied)
        if not objects:
            run.perform(index)
            return
        if index == 1:
            objects = self._prerequisites(run) + objects
        if is_edited:
            objects = [self.edit.edited if self._is_sample(obj) else obj for obj in objects]
        if self.namespace:
            objects = [with_metadata(obj, namespace=self.namespace) for obj in objects]
        run.installer.apply(objects)

    def advance(self) -> bool:
        """Begin the next step of the run with the edit. Return False if there is none. Raises as `create` does."""
        step = self.recorder.steps[-1]
        if step.phase is Phase.UNDO or (step.phase is Phase.SCENARIO and step.timed_out):
            return False
        if step.index < self.edit.step:
            self.create(self.recorder, step.index + 1)
        elif step.phase is Phase.SCENARIO:
            self.recorder.begin("the edit", Phase.EDIT, step.index)
            self._original = self._send(self.edit.edited)
        else:
            self.recorder.begin("undoing the edit", Phase.UNDO, step.index)
            self._send(self._original)
        return True

    def why_untested(self, recorder: Recorder) -> str:
        """Return why the server's rejection of a recorder's last step says nothing about the edit, or an empty string.

        It says nothing if the same request without the edit is rejected too. A webhook may reject every update, or
        every copy of a sample but the first.
        """
        try:
            if recorder.steps[-1].phase is Phase.EDIT:
                recorder.run.server.patch(*self._kind_and_name, [], namespace=self.namespace or self._home)
            elif recorder is self.fresh:
                self._perform(recorder.run, recorder.steps[-1].index, is_edited=False)
        except Rejected as error:
            request = "the original sample" if recorder is self.fresh else "an update that changes nothing"
            return f"the server also rejects {request}: {error}"
        return ""

    @property
    def _kind_and_name(self) -> tuple[str, str]:
        """The kind of the edited object in the version of its manifest, and its name."""
        group, _, version = self.edit.edited["apiVersion"].rpartition("/")
        kind = self.edit.sample.group_kind.kind
        return f"{kind}.{version}.{group}" if group else kind, self.edit.sample.name

    def _send(self, wanted: JsonObject) -> JsonObject:
        """Make the edit's field as it is in ``wanted``, as ``kubectl edit`` would. Return the object as it was before.

        Only that field is patched. To apply the whole manifest would also remove what a webhook has added to the items
        of a list.
        """
        server = self.recorder.run.server
        namespace = self.namespace or self._home
        stored = server.get(*self._kind_and_name, namespace=namespace)
        server.patch(*self._kind_and_name, json_patch(stored, wanted, self.edit.path), namespace=namespace)
        return stored

    def _is_sample(self, obj: JsonObject) -> bool:
        """Return whether a manifest is that of the object which the edit changes."""
        metadata = obj["metadata"]
        if group_kind(obj) != self.edit.sample.group_kind:
            return False
        return (metadata.get("name"), metadata["namespace"]) == (self.edit.sample.name, self._home)

    def _prerequisites(self, run: Run) -> list[JsonObject]:
        """Return the objects of the setup to apply together with the samples.

        A copy needs its Namespace, and the Secrets, ConfigMaps and ServiceAccounts that samples may refer to. In the
        original namespace, an object of the setup is applied again only if it is the edited object.
        """
        objects = run.setup.release.objects_for_samples(self._home)
        if not self.namespace:
            return list(filter(self._is_sample, objects))
        home = run.server.get("Namespace", self._home)
        metadata = {"name": self.namespace, "labels": labels_of(home), "annotations": annotations_of(home)}
        return [{"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}, *objects]


class EditBatch:
    """Some edits in one pair of runs. If there are several, each has its own namespace."""

    def __init__(self, edits: Sequence[Edit], updated: Run, fresh: Run, supervisor: Supervisor) -> None:
        self._is_shared = len(edits) > 1
        self._updated = updated
        self._fresh = fresh
        self._supervisor = supervisor
        self._timing = updated.setup.timing
        self._last_step = edits[0].step
        self._rules = list(map(_rule_to_keep_running, edits[0].running_jobs))
        self._open = [_EditAttempt(edit, updated, fresh, is_copy=self._is_shared) for edit in edits]
        self._namespaces = {attempt.namespace for attempt in self._open}
        self._start_times: dict[Run, float] = {}
        """When each operator was ready, in seconds since the start of its run."""

    def perform(self, usual_origins: Collection[str]) -> None:
        """Try the edits, and deliver the transcript of each. Raises `ExploreError` if a failure belongs to no one edit.

        ``usual_origins`` are the functions that raise exceptions in the references too. Their exceptions need not be
        attributed to an edit. A crash is in the transcript of each unfinished edit.
        """
        try:
            self._create_fresh()
            if self._open:
                self._edit(usual_origins)
        except Crashed as error:
            if not self._start_times:
                raise
            is_fresh = self._updated.operator.programs.exit_status() is None
            for attempt in list(self._open):
                self._fail(attempt, attempt.fresh_recorder if is_fresh else attempt.recorder, error)

    def _start(self, run: Run, recorders: Sequence[Recorder]) -> None:
        """Perform step 0, which all edits share."""
        for recorder in recorders:
            recorder.begin_scenario_step(0)
        run.server.simulation.add_rules(self._rules)
        run.perform(0)
        run.settle(self._timing.edit_quiet)
        self._wait_for_conditions(run, recorders, self._timing.recovery)
        self._start_times[run] = run.journal.seconds

    def _create_fresh(self) -> None:
        """Create the edited samples directly. If only one operator may run at a time, kill this run's operator then."""
        run = self._fresh
        self._start(run, [attempt.fresh_recorder for attempt in self._open])
        for index in range(1, self._last_step + 1):
            for attempt in list(self._open):
                try:
                    attempt.create(attempt.fresh_recorder, index)
                except Crashed:
                    raise
                except (Rejected, ValueError, ExploreError) as error:
                    self._fail(attempt, attempt.fresh_recorder, error)
            if index < self._last_step or run.setup.is_exclusive:
                run.settle(self._timing.reference_quiet)
                recorders = [attempt.fresh_recorder for attempt in self._open]
                self._wait_for_conditions(run, recorders, _FRESH_WAIT_SECONDS)
        if run.setup.is_exclusive:
            run.operator.programs.kill()
        elif self._open:
            run.settle(self._timing.quiet)

    def _wait_for_conditions(self, run: Run, recorders: Sequence[Recorder], seconds: float) -> None:
        """Wait for up to ``seconds`` until the scenario's ``wait`` conditions hold for all recorders."""
        deadline = time.monotonic() + seconds
        while True:
            for recorder in recorders:
                recorder.capture()
            if time.monotonic() > deadline or not any(recorder.steps[-1].unmet for recorder in recorders):
                return
            run.settle(self._timing.quiet)

    def _edit(self, usual_origins: Collection[str]) -> None:
        """Take each edit through its steps at its own pace: create the samples, make the edit, and undo it."""
        runs = [self._updated]
        if not self._updated.setup.is_exclusive:
            runs.append(self._fresh)
        self._start(self._updated, [attempt.recorder for attempt in self._open])
        ended: Sequence[Attempt] = list(self._open)
        while True:
            self._check_separation(usual_origins)
            for attempt in [attempt for attempt in self._open if attempt in ended]:
                self._advance(attempt)
            if not self._open:
                return
            ended = wait_for_any(self._open, runs, self._supervisor, self._timing.edit_quiet)

    def _advance(self, attempt: _EditAttempt) -> None:
        """Begin the next step of an attempt, or finish the attempt."""
        try:
            if not attempt.advance():
                self._finish(attempt)
        except Crashed:
            raise
        except (Rejected, ValueError, ExploreError) as error:
            self._fail(attempt, attempt.recorder, error)

    def _check_separation(self, usual_origins: Collection[str]) -> None:
        """Raise `ExploreError` if the operator has written or failed outside the copies of the samples.

        Each transcript has only the requests and lines about its own namespace. So a write to a cluster-scoped object,
        even a rejected one, or a panic that names no copy, would be in no transcript, and every edit would pass.
        """
        if not self._is_shared:
            return
        for run, since in self._start_times.items():
            written = {
                request.target.namespace
                for request in run.journal.requests
                if (request.changed or (request.is_write and request.is_rejected)) and request.seconds > since
            }
            ignore = Ignore(run.setup.ignore)
            failures = [line for line in run.journal.output if _is_failure(line, since, ignore)]
            unusual = [line for line in failures if line.origin not in usual_origins]
            if written - self._namespaces or not all(any(map(line.mentions, self._namespaces)) for line in unusual):
                raise ExploreError("in a run with other edits, the operator has written or failed outside their copies")

    def _fail(self, attempt: _EditAttempt, recorder: Recorder, error: Exception) -> None:
        """Record the error that has ended a step, and deliver the attempt's transcript."""
        failure = failure_of(error)
        if failure.code >= 500:
            recorder.run.poll(_LOG_DELAY_SECONDS)
        recorder.fail(failure)
        is_rejected = isinstance(error, Rejected) and not is_webhook_failure(failure)
        self._finish(attempt, attempt.why_untested(recorder) if is_rejected else "")

    def _finish(self, attempt: _EditAttempt, error: str = "") -> None:
        self._open.remove(attempt)
        self._supervisor.deliver(attempt, error)


def _is_failure(line: Line, since: float, ignore: Ignore) -> bool:
    """Return whether a line reports a panic, or an exception that an edit after the time ``since`` may have caused."""
    if is_panic(line.text):
        return True
    return bool(line.exception) and line.seconds > since and not ignore.matches_line(line)


def _rule_to_keep_running(job: ObjectKey) -> JsonObject:
    """Return a simulation rule for the pods of a Job in any namespace. A random name of the Job ends in ``*``."""
    if is_pattern(job):
        return {"behavior": "running", "pod": job.name[:-1][:MAX_GENERATED_PREFIX] + "*"}
    return {"behavior": "running", "labels": {JOB_NAME_LABEL: job.name}}
