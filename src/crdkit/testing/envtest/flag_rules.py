"""The rules by which kube-apiserver rejects a combination of flags, as far as the server options do not have them."""

from collections.abc import Iterator
from ipaddress import ip_address
from itertools import pairwise
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.options.syntax import parse_networks, parse_runtime_config, parse_switches
from crdkit.testing.envtest.pflag import Values

_REQUIRED: Final = (
    "etcd-servers",
    "service-account-issuer",
    "service-account-key-file",
    "service-account-signing-key-file",
)
_DESCENDING_SECONDS: Final = {
    "coordinated-leadership-lease-duration": 15,
    "coordinated-leadership-renew-deadline": 10,
    "coordinated-leadership-retry-period": 2,
}
_FLOW_CONTROL: Final = ("flowcontrol.apiserver.k8s.io/v1", "api/ga", "api/all")
"""The keys of ``--runtime-config`` that select its API. An earlier one overrides a later one."""


def problems(values: Values, kube: KubeVersion) -> Iterator[str]:
    """Yield the reasons for which the kube-apiserver of a release would not start. Raises `ValueError` too."""
    yield from (f"--{name} must be specified" for name in _REQUIRED if name not in values)
    issuers = values.get("service-account-issuer", [])
    yield from (
        f'service-account-issuer "{name}" is already specified' for name in {*issuers} if issuers.count(name) > 1
    )
    periods = {name: values.get(name, seconds * duration.SECOND) for name, seconds in _DESCENDING_SECONDS.items()}
    for longer, shorter in pairwise(periods):
        if periods[longer] <= periods[shorter]:
            yield f"--{longer} must be greater than --{shorter}"
    for rule in (_flow_control, _audit_log):
        yield from rule(values)
    yield from _public_address(values, kube)
    yield from _logs(values, kube)
    yield from _front_proxy(values, kube)


def _flow_control(values: Values) -> Iterator[str]:
    if not values.get("enable-priority-and-fairness", True):
        return
    if values.get("max-requests-inflight") == values.get("max-mutating-requests-inflight") == 0:
        yield "--max-requests-inflight and --max-mutating-requests-inflight must add up to something positive"
    apis = parse_runtime_config(values.get("runtime-config", ()))
    if (key := next((key for key in _FLOW_CONTROL if key in apis), None)) and not apis[key]:
        yield f"--runtime-config={key}=false conflicts with --enable-priority-and-fairness=true"


def _public_address(values: Values, kube: KubeVersion) -> Iterator[str]:
    address = ip_address(values.get("advertise-address", "::"))
    if address.is_unspecified or values.get("endpoint-reconciler-type", "lease") not in ("lease", "master-count"):
        return
    network = parse_networks(values["service-cluster-ip-range"])[0]
    if address.version != network.version:
        yield f'service IP family "{network}" must match public address family "{address}"'
    if kube.has(Feature.CHECKED_PUBLIC_ADDRESS) and (address.is_loopback or address.is_link_local):
        yield f"cannot use public IP {address} with endpoint reconciler: may not be in the loopback or link-local range"


def _audit_log(values: Values) -> Iterator[str]:
    if "audit-log-path" not in values:
        return
    event_size = values.get("audit-log-truncate-max-event-size", 100 * 2**10)
    if not 0 < event_size <= values.get("audit-log-truncate-max-batch-size", 10 * 2**20):
        yield "--audit-log-truncate-max-event-size must be positive, and at most --audit-log-truncate-max-batch-size"
    if values.get("audit-log-mode") == "batch":
        defaults = {"buffer-size": 10_000, "max-size": 1}
        if values.get("audit-log-batch-throttle-enable"):
            defaults |= {"throttle-qps": 0, "throttle-burst": 0}
        for name, default in defaults.items():
            if values.get(f"audit-log-batch-{name}", default) <= 0:
                yield f"--audit-log-batch-{name} must be positive"


def _logs(values: Values, kube: KubeVersion) -> Iterator[str]:
    gates = {name.removeprefix("kube:"): on for name, on in parse_switches(values.get("feature-gates", ())).items()}
    if values.get("logging-format") == "json":
        if "vmodule" in values:
            yield "--vmodule is only supported for the text log format"
        if not gates.get("LoggingBetaOptions", gates.get("AllBeta", True)):
            yield "Log format json is disabled, see LoggingBetaOptions feature"
    if not gates.get("LoggingAlphaOptions", gates.get("AllAlpha")):
        for name, value in values.items():
            if name.startswith(("log-json-", "log-text-")) and value not in (False, "0"):
                yield f"--{name}: Feature LoggingAlphaOptions is disabled"
    if kube.has(Feature.STRICTER_FLAGS) and values.get("log-flush-frequency", 1) <= 0:
        yield "--log-flush-frequency must be positive"


def _front_proxy(values: Values, kube: KubeVersion) -> Iterator[str]:
    if "x-remote-uid" not in map(str.lower, values.get("requestheader-uid-headers", ["X-Remote-Uid"])):
        yield "--requestheader-uid-headers is set without specifying the standard X-Remote-Uid header"
    files = [Path(values[name]) for name in ("client-ca-file", "requestheader-client-ca-file") if name in values]
    is_open = len(files) == 2 and "requestheader-allowed-names" not in values and all(map(Path.is_file, files))
    if is_open and kube.has(Feature.STRICTER_FLAGS) and set.intersection(*map(_pem_blocks, files)):
        yield (
            "--requestheader-client-ca-file and --client-ca-file contain overlapping certificates; "
            "--requestheader-allowed-names must be specified"
        )


def _pem_blocks(path: Path) -> set[bytes]:
    return {b"".join(block.split()) for block in path.read_bytes().split(b"-----")[2::4]}
