"""kube-apiserver's ``--feature-gates`` and ``--runtime-config`` options, which turn features and APIs on or off."""

import re
from collections.abc import Callable, Collection, Mapping
from typing import Final

from crdkit.apimachinery.meta.features import IMPLEMENTED_GATES
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from crdkit.apimachinery.scheme.kinds import BuiltinKind, known_kinds, lacking_resources, registered_api_versions

_STAGES: Final = {"AllAlpha": "Alpha", "AllBeta": "Beta"}
_SPECIAL_KEYS: Final = ("api/all", "api/ga", "api/beta", "api/alpha", "api/legacy")
"""The wildcards, and a key that kube-apiserver accepts and ignores."""
_CORE: Final = re.compile(r"(?:api/)?v1(?:/.*)?")
"""Matches the keys that stand for the whole core group. For kube-apiserver, even ``api/v1/events`` does."""


def configure(
    kube: KubeVersion,
    feature_gates: Mapping[str, bool],
    runtime_config: Mapping[str, bool],
    warn: Callable[[str], object],
    disabled_plugins: Collection[str] | None = None,
) -> KubeVersion:
    """Return a Kubernetes release with the given feature gates and APIs turned on or off.

    The keys of ``runtime_config`` are those of the flag, such as ``api/beta``. ``warn`` is called with a message
    about the gates that can change a response and that crdkit does not implement. ``disabled_plugins`` are the
    admission plugins that are off, or None if that is not known, as for a cluster whose manifests are checked.

    Raises `ValueError` if kube-apiserver would not start or never get ready, or if crdkit lacks an API that is named.
    If ``kube`` is in place of an unknown release, a name that this one does not have causes only a warning.
    """

    def reject(message: str) -> None:
        if not kube.in_place_of:
            raise ValueError(message)
        warn(f"continuing, since Kubernetes {kube.in_place_of} may accept this setting: {message}")

    gates = {name.removeprefix("kube:"): on for name, on in feature_gates.items()}
    if gates:
        kube = kube._replace(flipped_gates=_flipped_gates(gates, kube, reject))
        lacking = (name for name in kube.flipped_gates - IMPLEMENTED_GATES if not known_gates(kube)[name].inert)
        if names := ", ".join(sorted(lacking)):
            warn(f"crdkit does not implement these feature gates, and does not validate their fields: {names}")
    if not runtime_config:
        return kube
    apis = {"/v1" if _CORE.fullmatch(name) else name: on for name, on in runtime_config.items()}
    _check_names(apis, kube, reject)
    chosen = {kind: on for kind in known_kinds(kube) if (on := _setting(apis, kind)) is not None}
    _check_needed([kind for kind, on in chosen.items() if not on], kube, disabled_plugins)
    return kube._replace(apis=frozenset((kind.resource_path, on) for kind, on in chosen.items()))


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


def _check_names(settings: Mapping[str, bool], kube: KubeVersion, reject: Callable[[str], None]) -> None:
    """Reject the keys that kube-apiserver rejects, and those that turn on an alpha API which crdkit lacks."""
    registered = {*registered_api_versions(kube), *(f"{kind.group}/{kind.version}" for kind in known_kinds(kube))}
    registered |= {"apiextensions.k8s.io/v1beta1", "apiregistration.k8s.io/v1beta1"}  # These have their own schemes.
    for name in (name for name in settings if name not in _SPECIAL_KEYS):
        group, *rest = name.split("/")
        if len(rest) not in (1, 2):
            reject(f"runtime-config invalid key {name}")
        elif f"{group}/{rest[0]}" not in registered:
            reject(f"group version {group}/{rest[0]} has not been registered in Kubernetes {kube}")
        elif name != name.lower():
            reject(f"invalid key {name}: group/version/resource and resource is always lowercase plural")
    named = [path for path in lacking_resources(kube) if settings.get(path, settings.get(path.rpartition("/")[0]))]
    if named:
        raise ValueError(
            f"runtime-config turns on alpha APIs of Kubernetes {kube} that crdkit does not implement, "
            f"so every request for them would fail: {', '.join(named)}"
        )


def _check_needed(off: list[BuiltinKind], kube: KubeVersion, disabled_plugins: Collection[str] | None) -> None:
    """Raise `ValueError` if kube-apiserver, or one of its admission plugins, would wait for a kind that is off."""
    if needed := dict.fromkeys(
        kind.resource_path if kind.group else "v1" for kind in off if "server" in kind.needed_by
    ):
        raise ValueError(f"runtime-config turns off APIs that kube-apiserver needs to get ready: {', '.join(needed)}")
    if disabled_plugins is None:
        return
    watched = [kind for kind in off if not kind.gate or is_enabled(kind.gate, kube)]
    waiting = [(kind, plugin) for kind in watched for plugin in kind.needed_by if plugin not in disabled_plugins]
    if waiting:
        paths = ", ".join(dict.fromkeys(kind.resource_path for kind, _ in waiting))
        plugins = ", ".join(dict.fromkeys(plugin for _, plugin in waiting))
        raise ValueError(
            f"runtime-config turns off APIs that kube-apiserver needs to get ready: {paths}; "
            f"turn them on, or disable the admission plugins {plugins}"
        )


def _setting(settings: Mapping[str, bool], kind: BuiltinKind) -> bool | None:
    """Return the value of the most specific setting that selects a resource, or None."""
    maturity = next((level for level in ("alpha", "beta") if level in kind.version), "ga")
    names = (kind.resource_path, f"{kind.group}/{kind.version}", f"api/{maturity}", "api/all")
    return next((settings[name] for name in names if name in settings), None)
