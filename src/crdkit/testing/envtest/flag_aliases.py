"""Handles the flags of kube-apiserver that are an older or another way to write something that crdkit has.

Each function raises `ValueError`, with kube-apiserver's message where it has one, if the real server would not start.
"""

import re
from collections.abc import Callable
from pathlib import Path

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.admission_plugins.plugins import known_plugins
from crdkit.options.syntax import split_lists
from crdkit.testing.envtest.pflag import Values

_ALL, _ENABLED, _DISABLED = "admission-control", "enable-admission-plugins", "disable-admission-plugins"


def admission_plugins(values: Values, binary: KubeVersion, served: KubeVersion) -> Values:
    """Return the plugins to enable and to disable. ``--admission-control`` names all that run, in any order.

    A kube-apiserver of the release ``binary`` knows its own plugins even while it emulates the release ``served``.
    """
    if _ALL in values and (_ENABLED in values or _DISABLED in values):
        raise ValueError(f"{_ALL} and {_ENABLED}/{_DISABLED} flags are mutually exclusive")
    for flag in (_ALL, _ENABLED, _DISABLED):
        for name in values.get(flag, ()):
            if name not in known_plugins(binary):
                raise ValueError(f'{flag} plugin "{name}" is unknown')
    known = known_plugins(served)
    enabled = known.intersection(values.get(_ALL) or values.get(_ENABLED, ()))
    disabled = known - enabled if _ALL in values else known.intersection(values.get(_DISABLED, ()))
    # kube-apiserver runs ServiceAccount by default, even without the controller that creates the accounts.
    return {_ENABLED: [*({"ServiceAccount"} - disabled - enabled), *sorted(enabled)], _DISABLED: sorted(disabled)}


def certificate(values: Values) -> Values:
    """Return the flags for the serving certificate in ``--cert-dir``, if it has one and no other is named."""
    if "cert-dir" not in values or "tls-cert-file" in values or "tls-private-key-file" in values:
        return {}
    path = Path(values["cert-dir"], "apiserver.crt")
    return {"tls-cert-file": path, "tls-private-key-file": path.with_suffix(".key")} if path.exists() else {}


def emulated_version(values: list[str], binary: KubeVersion, on_unknown: Callable[[str], object]) -> KubeVersion:
    """Return the release to serve for the values of ``--emulated-version``, such as ``kube=1.33``.

    ``binary`` is the release of the kube-apiserver that gets the flag. ``on_unknown`` is as in `KubeVersion.parse`.
    """
    emulated = binary
    settings = [item if "=" in item else f"kube={item}" for item in split_lists(values)]
    for setting in settings:
        component, _, version = map(str.strip, setting.partition("="))
        if component != "kube":
            raise ValueError(f"component not registered: {component}")
        if re.fullmatch(r"v?\d+\.\d+\.\d+", version):
            raise ValueError(f"patch version not allowed, got: {setting}")
        if len(settings) > 1:
            raise ValueError(f"duplicate version flag, {settings[0]} and {settings[1]}")
        emulated = KubeVersion.parse(version, on_unknown)
        if _requested(emulated) > _requested(binary):
            raise ValueError(f"emulation version {version} is newer than kube-apiserver {binary}")
    return binary if emulated[:2] == binary[:2] else emulated


def _requested(kube: KubeVersion) -> list[int]:
    """Return the major and the minor number that were asked for, even if crdkit does not know that release."""
    return [int(number) for number in (kube.in_place_of or str(kube)).split(".")[:2]]
