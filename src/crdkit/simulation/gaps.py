"""Reports features that are not simulated. An object that relies on one gets a single Warning Event."""

import re
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.scheme.kinds import BuiltinKind, find_kind
from crdkit.apiserver.trace.entries import Category
from crdkit.simulation.objects import (
    CLAIM,
    DEPLOYMENT,
    JOB,
    MAX_PODS,
    MAX_PROGRAMS,
    POD,
    REPLICA_SET,
    REPLICATION_CONTROLLER,
    SERVICE,
    STATEFUL_SET,
    VOLUME,
    condition_of,
    controller_of,
)
from crdkit.simulation.placement import PROVISIONER
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED

_SAFE_SYSCTL: Final = re.compile(
    r"kernel\.shm_rmid_forced|net\.ipv4\.(ip_local_(port_range|reserved_ports)|ip_unprivileged_port_start"
    r"|ping_group_range|tcp_(syncookies|fin_timeout|keepalive_(time|intvl|probes)|[rw]mem))"
)
"""See https://kubernetes.io/docs/tasks/administer-cluster/sysctl-cluster/#safe-and-unsafe-sysctls."""


class Gap(NamedTuple):
    """A ``feature`` that is not simulated, its ``consequence``, and a test for the objects of ``kinds`` that use it."""

    feature: str
    consequence: str
    kinds: tuple[BuiltinKind, ...] = ()
    applies: Callable[[JsonObject], object] = bool
    category: Category = Category.LIMITATION

    @property
    def message(self) -> str:
        """The message of the Event."""
        return f"{self.feature} is not simulated: {self.consequence}"

    def report(self, reporter: Reconciler, obj: JsonObject) -> None:
        """Create the Event for an object that relies on the feature. For a pod, the Event is about its workload."""
        if reporter.kind is POD:
            obj = reporter.informers.workload(obj)
        reporter.warn(obj, NOT_SIMULATED, self.message, self.category)


def _has_hard_spread(pod: JsonObject) -> bool:
    return any(
        constraint["whenUnsatisfiable"] == "DoNotSchedule"
        for constraint in pod["spec"].get("topologySpreadConstraints", ())
    )


def _could_preempt(pod: JsonObject) -> bool:
    message = condition_of(pod["status"], "PodScheduled").get("message", "")
    may_preempt = pod["spec"].get("priority", 0) > 0 and pod["spec"].get("preemptionPolicy") != "Never"
    return may_preempt and any(
        cause in message for cause in ("Insufficient", "Too many pods", "anti-affinity", "free ports")
    )


def _has_restart_rules(pod: JsonObject) -> bool:
    return any("restartPolicy" in container for container in pod["spec"]["containers"])


def _needs_node_setup(pod: JsonObject) -> bool:
    spec = pod["spec"]
    contexts = [
        part.get("securityContext", {}) for part in (spec, *spec.get("initContainers", ()), *spec["containers"])
    ]
    profiles = (context.get(name, {}) for context in contexts for name in ("seccompProfile", "appArmorProfile"))
    return (
        any("localhostProfile" in profile for profile in profiles)
        or any(
            not _SAFE_SYSCTL.fullmatch(sysctl["name"].replace("/", ".")) for sysctl in contexts[0].get("sysctls", ())
        )
        or any("csi" in volume for volume in spec.get("volumes", ()))
    )


def _has_too_many_pods(workload: JsonObject) -> bool:
    wanted = max(workload["spec"].get(name, 0) for name in ("replicas", "completions", "parallelism"))
    return wanted > MAX_PODS and controller_of(workload).get("kind") != DEPLOYMENT.kind


def _has_max_unavailable(stateful_set: JsonObject) -> bool:
    return bool(stateful_set["spec"]["updateStrategy"].get("rollingUpdate", {}).get("maxUnavailable", 1) != 1)


def _has_hints(service: JsonObject) -> bool:
    return "trafficDistribution" in service["spec"] or "service.kubernetes.io/topology-mode" in annotations_of(service)


def _changes_attributes_class(claim: JsonObject) -> bool:
    wanted = claim["spec"].get("volumeAttributesClassName", "")
    current = claim["status"].get("currentVolumeAttributesClassName", "")
    return bool(claim["status"].get("phase") == "Bound" and wanted != current)


def _is_for_cluster_signer(request: JsonObject) -> bool:
    return request["spec"]["signerName"].startswith("kubernetes.io/") and is_true(request, "Approved")


# The kubelet reports these, which depend on more than one object.
COMPLETION: Final = Gap(
    "The command of a container",
    "the pod succeeds after 0.2 seconds, unless a rule or --exec says otherwise",
    category=Category.ASSUMED_SUCCESS,
)
SERVER_COMMAND: Final = Gap(
    "The command of a container that always restarts",
    "it keeps running, unless a rule or --exec says otherwise",
    category=Category.ASSUMPTION,
)
INIT_COMMAND: Final = Gap(
    "The command of an init container",
    "it succeeds at once, unless a rule or --exec says otherwise",
    category=Category.ASSUMPTION,
)
RESIZE_REJECTION: Final = Gap("Rejecting a resize", "the pod is resized although its Node lacks the resources")
ATTACHMENT: Final = Gap("Attaching a volume", "pods on several Nodes share a ReadWriteOnce volume")
MANY_PROGRAMS: Final = Gap(
    f"Running more than {MAX_PROGRAMS} programs", "the pod waits for one to exit", category=Category.BLOCKED
)
PROGRAM_PROFILE: Final = Gap("A program's security profile or sysctl", "it is not applied")
PROGRAM_PRIVILEGES: Final = Gap("A program's privilege on its Node", "/proc/sys and /sys stay read-only")
PROGRAM_OWNERS: Final = Gap(
    "File ownership without root and ID-mapped mounts",
    "a program owns the files in its volumes, chown does not work, and there are no supplemental groups",
)
PROGRAM_IMAGE_FILES: Final = Gap("File ownership in a program's image", "its user can write wherever you can")
PROGRAM_LOW_PORT: Final = Gap(
    "A port below 1024 with a read-only /proc/sys", "only a program that runs as user 0 and group 0 can listen on it"
)
PROGRAM_LIMITS: Final = Gap("A limit on a program's resources or emptyDir", "it is not enforced")
PROGRAM_VOLUME: Final = Gap("A program's hostPath, CSI, network or block volume", "it is an empty directory, or absent")
PROGRAM_VOLUME_ACCESS: Final = Gap("A program's emptyDir mode or projected file owner", "it is not applied")
PROGRAM_NAMESPACES: Final = Gap("A program's host port or shared namespace", "it has its own network and processes")
PROGRAM_HOSTNAME: Final = Gap("A program's setHostnameAsFQDN or hostnameOverride", "it has the usual host name")
PROGRAM_TERMINAL: Final = Gap("A program's standard input or terminal", "it reads an empty input")
PROGRAM_GRPC_PROBE: Final = Gap(
    "A program's gRPC or HTTP/2 probe", "it passes if the port accepts a connection", category=Category.ASSUMED_SUCCESS
)
NETWORK_POLICY: Final = Gap("A NetworkPolicy for a program", "all traffic between pods is allowed")
DATAGRAM_SERVICE: Final = Gap("A UDP or SCTP port of a Service", "programs reach it only at the address of a pod")
SESSION_AFFINITY: Final = Gap("The session affinity of a Service", "each connection goes to a random pod")
LOST_INIT: Final = Gap(
    "A reset between tests while a pod with restartPolicy Never or OnFailure runs",
    "its init containers do not run again",
)
SECOND_COPY: Final = Gap(
    "Several pods of one workload with a program, without namespaces", "only the newest pod runs the program"
)
SHARED_COMMAND: Final = Gap(
    "An exec probe or hook without namespaces", "it succeeds without running", category=Category.ASSUMED_SUCCESS
)
SHARED_READ_ONLY_ROOT: Final = Gap("A read-only root without namespaces", "the program can write to this machine")
SHARED_IDENTITY: Final = Gap("A user or capability without namespaces", "the program runs as you, with your privileges")
GAPS: Final = (
    COMPLETION,
    SERVER_COMMAND,
    INIT_COMMAND,
    MANY_PROGRAMS,
    PROGRAM_PROFILE,
    PROGRAM_PRIVILEGES,
    PROGRAM_OWNERS,
    PROGRAM_IMAGE_FILES,
    PROGRAM_LOW_PORT,
    PROGRAM_LIMITS,
    PROGRAM_VOLUME,
    PROGRAM_VOLUME_ACCESS,
    PROGRAM_NAMESPACES,
    PROGRAM_HOSTNAME,
    PROGRAM_TERMINAL,
    PROGRAM_GRPC_PROBE,
    NETWORK_POLICY,
    DATAGRAM_SERVICE,
    SESSION_AFFINITY,
    LOST_INIT,
    SECOND_COPY,
    SHARED_COMMAND,
    SHARED_READ_ONLY_ROOT,
    SHARED_IDENTITY,
    Gap(
        "Scaling by metrics",
        "the target is only kept between minReplicas and maxReplicas",
        (find_kind("autoscaling/v2", "HorizontalPodAutoscaler"),),
        category=Category.BLOCKED,
    ),
    Gap("A hard topology spread constraint", "the scheduler ignores it", (POD,), _has_hard_spread),
    Gap("Preemption", "the pod waits instead of displacing others", (POD,), _could_preempt, Category.BLOCKED),
    Gap(
        "Device allocation",
        "the pod starts without its resource claims",
        (POD,),
        lambda pod: "resourceClaims" in pod["spec"],
    ),
    RESIZE_REJECTION,
    Gap(
        "The setup of a Node",
        "the pod starts without its inline CSI volumes, unsafe sysctls or local security profiles",
        (POD,),
        _needs_node_setup,
    ),
    Gap("A container's own restart policy", "that of the pod applies", (POD,), _has_restart_rules),
    Gap(
        f"A workload with more than {MAX_PODS:,} pods",
        "it gets no more than that",
        (DEPLOYMENT, REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET, JOB),
        _has_too_many_pods,
        Category.BLOCKED,
    ),
    Gap("The maxUnavailable of a StatefulSet", "pods are updated one at a time", (STATEFUL_SET,), _has_max_unavailable),
    Gap(
        "IPv6",
        "pods have only IPv4 endpoints",
        (SERVICE,),
        lambda service: "IPv6" in service["spec"].get("ipFamilies", ()) and "selector" in service["spec"],
    ),
    Gap("Topology-aware routing", "endpoints get no hints", (SERVICE,), _has_hints),
    Gap(
        "An ingress controller",
        "the Ingress gets no address",
        (find_kind("networking.k8s.io/v1", "Ingress"),),
        category=Category.BLOCKED,
    ),
    ATTACHMENT,
    Gap(
        "Provisioning by a selector",
        "the claim gets a volume, which a CSI driver would not create",
        (CLAIM,),
        lambda claim: "selector" in claim["spec"] and PROVISIONER in annotations_of(claim),
    ),
    Gap(
        "Populating a volume",
        "the claim is bound whether or not its source exists",
        (CLAIM,),
        lambda claim: "dataSourceRef" in claim["spec"],
    ),
    Gap(
        "Changing the VolumeAttributesClass of a bound claim",
        "its status keeps the earlier class",
        (CLAIM,),
        _changes_attributes_class,
    ),
    Gap(
        "Recycling a volume",
        "it stays Released",
        (VOLUME,),
        lambda volume: volume["spec"]["persistentVolumeReclaimPolicy"] == "Recycle",
    ),
    Gap(
        "Signing a certificate",
        "the approved request gets none",
        (find_kind("certificates.k8s.io/v1", "CertificateSigningRequest"),),
        _is_for_cluster_signer,
        Category.BLOCKED,
    ),
)


class GapReporter(Reconciler):
    """Reports the gaps that the objects of one kind rely on."""

    component = "crdkit-simulation"

    def __init__(self, environment: Environment, kind: BuiltinKind) -> None:
        self._gaps = [gap for gap in GAPS if kind in gap.kinds]
        super().__init__(environment, kind)

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        return any(gap.applies(obj) for gap in self._gaps)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        for gap in self._gaps:
            if gap.applies(obj):
                gap.report(self, obj)


def gap_reporters(environment: Environment) -> Iterator[GapReporter]:
    """Yield a controller for each kind that has gaps."""
    for kind in {kind.kind: kind for gap in GAPS for kind in gap.kinds}.values():
        yield GapReporter(environment, kind)
