"""kube-apiserver's ``--feature-gates`` and ``--runtime-config`` options, which turn features and APIs on or off."""

import re
from collections.abc import Callable, Mapping
from typing import Final

from crdkit.apimachinery.meta.features import IMPLEMENTED_GATES
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import known_gates
from crdkit.apimachinery.scheme.kinds import MIGRATION, BuiltinKind, known_kinds, registered_api_versions

_STAGES: Final = {"AllAlpha": "Alpha", "AllBeta": "Beta"}
_WILDCARDS: Final = ("api/ga", "api/beta", "api/alpha", "api/all")
"""The versions that each wildcard selects. A later one overrides an earlier one."""
_DISPENSABLE_GROUPS: Final = ("resource.k8s.io", MIGRATION.group)
"""The groups whose default versions can be turned off, because no controller or admission plugin needs them."""


def configure(
    kube: KubeVersion,
    feature_gates: Mapping[str, bool],
    runtime_config: Mapping[str, bool],
    warn: Callable[[str], object],
) -> KubeVersion:
    """Return a Kubernetes release with the given feature gates and APIs turned on or off.

    The keys of ``runtime_config`` are those of the flag, such as ``api/beta``. ``warn`` is called with a message
    about the settings that crdkit does not implement. Raises `ValueError` if kube-apiserver would not start. If
    ``kube`` is in place of an unknown minor release, which may accept the setting, that is only a warning.
    """

    def reject(message: str) -> None:
        if not kube.in_place_of:
            raise ValueError(message)
        warn(f"continuing, since Kubernetes {kube.in_place_of} may accept this setting: {message}")

    gates = {name.removeprefix("kube:"): on for name, on in feature_gates.items()}
    apis = {re.sub("^api/v1", "v1", name): on for name, on in runtime_config.items()}
    if gates:
        kube = kube._replace(flipped_gates=_flipped_gates(gates, kube, reject))
        if names := ", ".join(sorted(kube.flipped_gates - IMPLEMENTED_GATES)):
            warn(f"crdkit does not implement these feature gates, and does not validate their fields: {names}")
    return kube._replace(apis=_apis(apis, kube, warn, reject)) if apis else kube


def _flipped_gates(settings: dict[str, bool], kube: KubeVersion, reject: Callable[[str], None]) -> frozenset[str]:
    gates = known_gates(kube)
    stages = {stage: settings.pop(name) for name, stage in _STAGES.items() if name in settings}
    values = {
        name: gate.default if gate.locked else stages.get(gate.stage, gate.default) for name, gate in gates.items()
    }
    for name, on in settings.items():
        if name not in gates:
            reject(f"unrecognized feature gate: {name} (in Kubernetes {kube})")
        elif gates[name].locked and on != gates[name].default:
            wanted = str(on).lower()
            locked = str(gates[name].default).lower()
            reject(f"cannot set feature gate {name} to {wanted}, feature is locked to {locked}")
        else:
            values[name] = on
    for name, gate in gates.items():
        if values[name] and (missing := " ".join(other for other in gate.requires if not values.get(other, True))):
            reject(f"{name} is enabled, but depends on features that are disabled: [{missing}]")
    return frozenset(name for name, on in values.items() if on != gates[name].default)


def _apis(
    settings: dict[str, bool], kube: KubeVersion, warn: Callable[[str], object], reject: Callable[[str], None]
) -> frozenset[tuple[str, bool]]:
    kinds = known_kinds(kube)
    served = {name for kind in kinds for name in (kind.api_version, kind.resource_path)}
    registered = {*registered_api_versions(kube), *served, *_WILDCARDS, "api/legacy"}
    for name, on in settings.items():
        if name not in registered and name.rpartition("/")[0] not in registered:
            reject(f"group version {name} has not been registered in Kubernetes {kube}")
        elif on and name not in served and name not in _WILDCARDS:
            warn(f"crdkit does not serve the API {name}")
    if settings.get("api/alpha", settings.get("api/all")):
        warn("crdkit serves no alpha API other than MutatingAdmissionPolicy")
    chosen = {kind: value for kind in kinds if (value := _setting(settings, kind)) is not None}
    essential = {kind for kind in chosen if not kind.optional and kind.group not in _DISPENSABLE_GROUPS}
    if kept := ", ".join(sorted({kind.api_version for kind in essential if not chosen[kind]})):
        warn(f"crdkit cannot turn off these APIs, and serves them anyway: {kept}")
    return frozenset((kind.resource_path, on) for kind, on in chosen.items() if kind not in essential)


def _setting(settings: dict[str, bool], kind: BuiltinKind) -> bool | None:
    """Return the value of the most specific setting that selects a resource, or None."""
    maturity = next((level for level in ("alpha", "beta") if level in kind.version), "ga")
    names = (kind.resource_path, kind.api_version, f"api/{maturity}", "api/all")
    return next((settings[name] for name in names if name in settings), None)
