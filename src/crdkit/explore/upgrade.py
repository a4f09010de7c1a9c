"""An upgrade: the previous release creates the samples' objects, and the current one takes them over."""

from __future__ import annotations

import glob
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.manifests.identity import needs_operator, object_key
from crdkit.checkers.report.formats import abbreviate
from crdkit.explore import reference
from crdkit.explore.comparison import Difference, differences_after_change, major
from crdkit.explore.run import Context, Result, Run
from crdkit.explore.scenario import ExploreError, Release, delete
from crdkit.explore.state import State, format_path, label
from crdkit.simulation.objects import controller_of
from crdkit.testing import Rejected

_KEPT_KINDS: Final = ("CustomResourceDefinition", "Namespace")


class Upgrade(NamedTuple):
    """The switch to the current release after a step."""

    step: int
    id: str = "upgrade:previous"

    def __str__(self) -> str:
        return "The operator is upgraded from the previous release."


def previous_pods(
    manifests: Sequence[JsonObject], current: Release, programs: Sequence[str]
) -> tuple[Release, list[str]]:
    """Return the previous release, and ``--exec`` values that run its ``programs`` in its own images only.

    An image that both releases name, as with the tag ``latest``, is renamed. Raises `ExploreError`.
    """
    manifests, rules = deep_copy(list(manifests)), []
    current_images = {container.get("image") for container in _containers(current.manifests)}
    for pattern, _, command in (each.partition("=") for each in programs):
        if not (matching := [it for it in _containers(manifests) if fnmatchcase(it.get("image", ""), pattern)]):
            raise ExploreError(f"no container of the previous release has an image that matches {pattern}")
        for container in matching:
            container["image"] += "-previous" if container["image"] in current_images else ""
            rules.append(f"{glob.escape(container['image'])}={command}")
    return Release(manifests), rules


def _containers(manifests: Sequence[JsonObject]) -> Iterator[JsonObject]:
    for obj in manifests:
        if obj["apiVersion"] in ("apps/v1", "batch/v1"):
            spec = obj.get("spec", {}).get("template", {}).get("spec", {})
            yield from (*spec.get("initContainers", ()), *spec.get("containers", ()))


def plan(context: Context) -> list[Upgrade]:
    """Return the upgrade, if there is a previous release."""
    return [Upgrade(context.fullest_step())] if context.previous else []


def perform(context: Context, histories: Sequence[Upgrade]) -> Iterator[Result]:
    """Follow the scenario with the previous release, switch to the current one, and compare with the reference."""
    (upgrade,) = histories
    with context.run(context.previous) as run:
        try:
            for index in range(upgrade.step + 1):
                run.perform(index)
                reference.finish_step(run)
        except ExploreError as error:
            raise reference.failure(f"with the previous release, {error}", run.operator.programs.output()) from error
        before = run.journal.state()
        run.begin_change("the upgrade")
        try:
            _switch(run)
            run.converge(lambda: not major(_differences(run, upgrade, before)), context.patience, 2)
            found = _differences(run, upgrade, before) + list(_restarts(run, before))
        except (Rejected, ExploreError) as error:
            found = [Difference("upgrade-failed", "the new release", detail=str(error))]
        yield run.result(upgrade, found)


def _switch(run: Run) -> None:
    """Replace the manifests and the operator, as ``helm upgrade`` would. Raises `Rejected` or `ExploreError`."""
    old, new = run.cluster.release, run.context.release
    kept = set(map(object_key, new.manifests))
    removed = [obj for obj in old.manifests if object_key(obj) not in kept]
    delete([obj for obj in removed if obj["kind"] not in _KEPT_KINDS], "default", run.server)
    # The old webhooks may have to admit the new manifests, but only the new program is to convert the stored objects.
    first = new.phase(0, kube := run.context.settings.kube)
    for obj in sorted(first, key=lambda obj: obj["kind"] != "Namespace"):
        if obj["kind"] != _KEPT_KINDS[0] and not needs_operator(obj, kube):
            run.server.apply(obj)
    run.operator.stop(kube)
    if first:
        run.server.apply(first)
    run.start(new)


def _differences(run: Run, upgrade: Upgrade, before: State) -> list[Difference]:
    """Return the rejected writes, the custom resources that cannot be read or updated, and the other differences."""
    expected, snapshot = run.context.expected[upgrade.step], run.journal.snapshot()
    found, objects = [], list(snapshot.objects)
    for index, obj in enumerate(objects):
        if needs_operator(obj, run.context.settings.kube):
            # The stored object has the old version and defaults, which no client sees.
            version = next(iter(expected.objects.get(label(obj), ())), obj)["apiVersion"]
            objects[index], problem = _read_and_update(run, obj, version)
            found += [Difference("unusable", label(obj), detail=problem)] if problem else []
    actual = State(snapshot._replace(objects=objects), run.context.masks)
    found += differences_after_change(expected, actual, before, before)
    written = {each.object for each in run.journal.requests if each.changed}
    # The manifests are the user's. They may keep old defaults, and CRDs that the new release lacks.
    found = [it for it in found if it.rule == "unusable" or it.object in written or not _is_installed(it.object, run)]
    return run.failing_writes(found) + found


def _is_installed(name: str, run: Run) -> bool:
    """Return whether the object with a label is in the manifests of either release."""
    kind, _, place = name.partition(" ")
    manifests = (*run.cluster.release.manifests, *run.context.release.manifests)
    return any((obj["kind"], obj["metadata"].get("name")) == (kind, place.split("/")[-1]) for obj in manifests)


def _read_and_update(run: Run, stored: JsonObject, api_version: str) -> tuple[JsonObject, str]:
    """Return a custom resource as a client reads it, and why it cannot be read or updated, if that is so."""
    (group, version), metadata = api_version.split("/"), stored["metadata"]
    try:
        path = run.server.resolve(f"{stored['kind']}.{version}.{group}").path(
            metadata.get("namespace"), metadata["name"]
        )
    except Rejected:  # The storage version need not be served.
        return stored, ""
    if (read := run.server.request("GET", path)).code != 200:
        return stored, f"cannot be read: {read.body['message']}"
    update = run.server.request(
        "PATCH", f"{path}?dryRun=All", {"metadata": {"annotations": {"crdkit/upgraded": "yes"}}}
    )
    return read.body, "" if update.code == 200 else f"cannot be updated: {update.body['message']}"


def _restarts(run: Run, before: State) -> Iterator[Difference]:
    """Yield the workloads and bare pods of the samples whose pods have been replaced, with the fields that changed."""
    after, uids = run.journal.state(), {obj["metadata"].get("uid") for obj in run.journal.objects.values()}
    by_uid = {obj["metadata"].get("uid"): (name, obj) for name, group in before.objects.items() for obj in group}
    restarted = set()
    for uid, (name, pod) in by_uid.items():
        if pod["kind"] == "Pod" and pod["status"]["phase"] == "Running" and uid not in uids:
            owner = name, pod
            while (parent := by_uid.get(controller_of(owner[1]).get("uid"))) and parent[1]["apiVersion"] == "apps/v1":
                owner = parent
            restarted.add(owner[0])
    for name in sorted(it for it in restarted if not _is_installed(it, run)):
        old, new = before.get(name), after.get(name)
        paths = sorted(
            path for path in old.keys() | new.keys() if "template" in path and old.get(path) != new.get(path)
        )
        reason = f", for a change of {abbreviate(list(map(format_path, paths)))}" if paths else ""
        yield Difference("restarted", name, detail=f"its pods are restarted{reason}")
