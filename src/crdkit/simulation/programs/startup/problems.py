"""Finds what keeps the pods with programs from being ready, with the cause, the remedy, and how long to wait."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import EVENT
from crdkit.simulation.kubelet.containers import Container, containers_of
from crdkit.simulation.objects import (
    DAEMON_SET,
    JOB,
    MAX_PROGRAMS,
    REPLICA_SET,
    STATEFUL_SET,
    condition_of,
    controller_of,
    is_active,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    uid_of,
)
from crdkit.simulation.programs.containers.process import Process, describe_failure
from crdkit.simulation.programs.crashes import describe_exit, directory_hints, paragraph, subject_of
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.startup import hints

SHORT_WAIT: Final = 2.0
"""Seconds without progress to wait for what only a controller's next retry could change."""
MEDIUM_WAIT: Final = 10.0
"""Seconds without progress to wait for what a program that is idle may still do."""
LONG_WAIT: Final = 20.0
"""Seconds without progress to wait for a program that runs, when nothing shows that it is stuck."""
CRASH_LOOP_RESTARTS: Final = 2
"""The restarts after which a program's work no longer counts as progress."""
_GENERAL_REMEDIES: Final = (
    "If the program needs files or variables of its image, give --exec a script that provides them.",
    "If it needs a server on this machine, even on localhost, name that with --exec-allow.",
)
_READ_ONLY_REMEDY: Final = "It has readOnlyRootFilesystem, so it needs a volume wherever it writes, also at /tmp."
_NAME_REMEDY: Final = "Correct the name of the image. One that starts with ko:// needs an --exec that matches it."
_MANIFEST_REMEDY: Final = "Add what is missing to the manifests, or correct the pod."


class Problem(NamedTuple):
    """A ``description`` of why something is not ready, and the seconds without progress after which to give up."""

    description: str
    wait_seconds: float
    is_fatal: bool = True
    """Whether giving up is an error. Otherwise it is a warning, and the command or test starts."""
    subject: str = ""
    """Identifies what a warning is about, so that it is waited for only once."""


def pod_problems(kubelet: ProgramKubelet) -> Iterator[Problem]:
    """Yield the first problem of each pod with a program, and one for each workload that cannot create such pods."""
    pods = [(pod, next(_problems_of(kubelet, pod), None)) for pod in _pods_with_programs(kubelet)]
    working = {controller_of(pod).get("uid") for pod, problem in pods if problem is None and is_ready(pod)} - {None}
    for pod, problem in pods:
        if problem and controller_of(pod).get("uid") in working:  # Some replicas are only meant to stand by.
            wait_seconds = problem.wait_seconds if "nodeName" in pod["spec"] else 0
            yield Problem(problem.description, wait_seconds, is_fatal=False, subject=controller_of(pod)["uid"])
        elif problem:
            yield problem
    yield from _rejection_problems(kubelet)
    for kind in (REPLICA_SET, STATEFUL_SET, DAEMON_SET, JOB):
        for workload in kubelet.informers[kind].all():
            yield from _creation_problems(kubelet, workload)


def start_problems(kubelet: ProgramKubelet) -> Iterator[Problem]:
    """Yield only the problems of the containers that have never started, and of the pods that have no Node."""
    for pod in _pods_with_programs(kubelet):
        yield from _scheduling_problems(kubelet, pod)
        for container in containers_of(pod):
            if not container.state.has_run and kubelet.waiting_message(pod, container):
                yield from _waiting_problems(kubelet, pod, container)


def has_starting_pod(kubelet: ProgramKubelet, patience: float) -> bool:
    """Return whether a program has yet to become ready, or as an init container or in a Job, to finish.

    A program gets the delays that its container declares, and then ``patience`` seconds.
    """
    now = kubelet.clock.now()
    for pod in _pods_with_programs(kubelet):
        is_job = controller_of(pod).get("kind") == JOB.kind
        for container in containers_of(pod):
            runs = kubelet.runs_of(pod, container.name)
            if not (process := runs and runs.running) or process.is_stopping:
                continue
            must_finish = container.role == "init" or (is_job and container.role == "regular")
            is_late = now > process.start_time + _declared_seconds(container.spec) + patience
            if (must_finish or not process.is_ready) and not is_late:
                return True
    return False


def _pods_with_programs(kubelet: ProgramKubelet) -> Iterator[JsonObject]:
    for pod in kubelet.objects.all():
        if is_active(pod) and kubelet.program_containers(pod) and not kubelet.is_held(pod):
            yield pod


def _rejection_problems(kubelet: ProgramKubelet) -> Iterator[Problem]:
    """Yield a warning for each pod with a program that its Node has rejected, and that no workload replaces."""
    for pod in kubelet.objects.all():
        is_rejected = "message" in pod["status"] and "containerStatuses" not in pod["status"]
        if is_rejected and not controller_of(pod) and kubelet.program_containers(pod):
            description = paragraph(f"{subject_of(pod)} has failed: {pod['status']['message']}", [_MANIFEST_REMEDY])
            yield Problem(description, 0, is_fatal=False, subject=uid_of(pod))


def _scheduling_problems(kubelet: ProgramKubelet, pod: JsonObject) -> Iterator[Problem]:
    if "nodeName" not in pod["spec"]:
        cause = condition_of(pod["status"], "PodScheduled").get("message", "no scheduler has looked at it")
        remedy = "Add a Node that suits the pod to the manifests, or change its constraints or claims."
        yield Problem(paragraph(f"{subject_of(pod)} is not scheduled: {cause}", [remedy]), _wait_for_others(kubelet))


def _problems_of(kubelet: ProgramKubelet, pod: JsonObject) -> Iterator[Problem]:
    yield from _scheduling_problems(kubelet, pod)
    for container in containers_of(pod):
        runs = kubelet.runs_of(pod, container.name)
        if runs and runs.running and not runs.running.stop_reason:
            # An exit comes first, since it explains why the new run is not ready.
            if runs.previous and _may_exit_again(runs.previous, runs.running, kubelet.clock.now()):
                for problem in _exit_problems(kubelet, pod, container, runs.previous):
                    yield problem._replace(wait_seconds=LONG_WAIT)
            yield from _running_problems(kubelet, pod, container, runs.running)
        elif container.has_finished:
            continue
        elif runs and runs.current:
            yield from _exit_problems(kubelet, pod, container, runs.current)
        elif container.state.name == "waiting":
            yield from _waiting_problems(kubelet, pod, container)
        if container.holds_back_others:
            return  # The others only wait for it.


def _may_exit_again(previous: Process, current: Process, now: float) -> bool:
    """Return whether a program that was restarted has yet to outlast its previous run, by a second."""
    previous_seconds = min(previous.exit_time - previous.start_time, MEDIUM_WAIT)
    return now - current.start_time < previous_seconds + 1


def _waiting_problems(kubelet: ProgramKubelet, pod: JsonObject, container: Container) -> Iterator[Problem]:
    title = f"{subject_of(pod, container.name)} has not started"
    if container.state.has_run and not kubelet.program_for(pod, container.spec):
        return  # A rule makes this simulated container fail.
    if message := kubelet.waiting_message(pod, container):
        is_misnamed = container.state.details.get("reason") == "InvalidImageName"
        remedies = [_NAME_REMEDY] if is_misnamed else [_MANIFEST_REMEDY, *_skipped_job_remedies(kubelet)]
        yield Problem(paragraph(f"{title}: {message}", remedies), _wait_for_others(kubelet))
    elif kubelet.key_of(pod) not in kubelet.sandboxes.waiting:
        if kubelet.program_for(pod, container.spec):
            yield Problem(paragraph(title, ["Check that its Node is ready."]), MEDIUM_WAIT)
    elif pod["spec"]["restartPolicy"] == "Always":  # The pods of a Job take turns.
        remedy = "Use fewer replicas, or let --exec match fewer images."
        yield Problem(paragraph(f"{title}: at most {MAX_PROGRAMS} programs run at a time", [remedy]), MEDIUM_WAIT)


def _skipped_job_remedies(kubelet: ProgramKubelet) -> list[str]:
    """Return the hint that a simulated Job, such as a chart's hook that generates a certificate, has not run."""
    if not (skipped := kubelet.skipped_commands()):
        return []
    return [f"The command of {abbreviate(skipped)} did not run. If that creates it, give its image an --exec."]


def _exit_problems(
    kubelet: ProgramKubelet, pod: JsonObject, container: Container, process: Process
) -> Iterator[Problem]:
    if pod["spec"]["restartPolicy"] != "Always":
        return  # A test may want to see a Job fail.
    title = f"{subject_of(pod, container.name)} keeps restarting. Last time, it {describe_exit(process)}"
    remedies = hints.unreachable_names(kubelet, pod)
    remedies += _read_only_remedies(container)
    remedies += directory_hints(process)
    if process.exit_code == 0 and not process.stop_reason:
        remedies.append("A program in this pod must keep running, and stay in the foreground.")
    remedies += _GENERAL_REMEDIES
    is_looping = container.state.restarts > CRASH_LOOP_RESTARTS
    wait_seconds = _wait_for_others(kubelet) if is_looping else MEDIUM_WAIT
    yield Problem(paragraph(title, [*_output(process), *remedies]), wait_seconds)


def _running_problems(
    kubelet: ProgramKubelet, pod: JsonObject, container: Container, process: Process
) -> Iterator[Problem]:
    if process.is_ready and container.role != "init":
        return
    subject = subject_of(pod, container.name)
    remedies = hints.unreachable_names(kubelet, pod)
    wait_seconds = MEDIUM_WAIT if remedies else LONG_WAIT
    remedies += _read_only_remedies(container)
    if container.role == "init":
        remedies.append(f"To skip it, pass --exec '{container.spec['image']}#{container.name}=true'.")
        yield Problem(paragraph(f"{subject} has not finished", [*_output(process), *remedies]), 2 * wait_seconds)
        return
    field = "readinessProbe" if process.is_started else "startupProbe"
    failure = process.probers[field].last_failure if field in process.probers else None
    wait_seconds += _declared_seconds(container.spec)
    title = f"{subject} is not ready"
    if failure:
        title = f"{title}. {describe_failure(field, failure)}"
        remedies.append(_probe_remedy(kubelet, container.spec[field], process))
        if failure.is_permanent:
            wait_seconds = SHORT_WAIT
    yield Problem(paragraph(title, [*_output(process), *remedies]), wait_seconds)


def _read_only_remedies(container: Container) -> list[str]:
    return [_READ_ONLY_REMEDY] if container.spec.get("securityContext", {}).get("readOnlyRootFilesystem") else []


def _probe_remedy(kubelet: ProgramKubelet, probe: JsonObject, process: Process) -> str:
    if "exec" in probe:
        return "The probe's command runs on this machine. Put it on PATH, or give its result in a simulation rule."
    remedy = "Check the probe's port and path, and that the program listens on all addresses."
    if not kubelet.sandboxes.is_isolated:
        return remedy
    return f"{remedy} The pod listens on {', '.join(hints.listening_addresses(kubelet, process)) or 'no port'}."


def _declared_seconds(container: JsonObject) -> float:
    """Return how long a container's spec says that it may take to become ready."""
    seconds = container.get("lifecycle", {}).get("postStart", {}).get("sleep", {}).get("seconds", 0)
    if startup := container.get("startupProbe"):
        seconds += startup.get("initialDelaySeconds", 0) + startup["periodSeconds"] * startup["failureThreshold"]
    if readiness := container.get("readinessProbe"):
        seconds += readiness.get("initialDelaySeconds", 0)
        seconds += readiness["periodSeconds"] * (readiness["successThreshold"] - 1)
    return float(seconds)


def _creation_problems(kubelet: ProgramKubelet, workload: JsonObject) -> Iterator[Problem]:
    """Yield a problem if a workload has no pods, and its controller has reported why it cannot create one."""
    if is_deleted(workload) or workload["spec"].get("replicas") == 0 or is_true(workload, "Complete"):
        return
    if kubelet.objects.controlled_by(workload) or not kubelet.has_program(workload):
        return
    for event in kubelet.informers[EVENT].in_namespace(namespace_of(workload)):
        if event.get("reason") == "FailedCreate" and event["involvedObject"].get("uid") == uid_of(workload):
            owner = kubelet.informers.workload(workload)
            title = f"{owner['kind']} {namespace_of(owner)}/{name_of(owner)} cannot create pods: {event['message']}"
            yield Problem(paragraph(title, [_MANIFEST_REMEDY]), _wait_for_others(kubelet))
            return


def _wait_for_others(kubelet: ProgramKubelet) -> float:
    """Return how long to wait for something that is missing. Another program that runs may still provide it."""
    return MEDIUM_WAIT if kubelet.sandboxes.running() else SHORT_WAIT


def _output(process: Process) -> list[str]:
    return [f"| {line}" for line in process.output.last_lines()]
