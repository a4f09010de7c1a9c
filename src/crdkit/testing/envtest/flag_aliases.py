"""Handles the flags of kube-apiserver that are an older or another way to write something that crdkit has.

Each function raises `ValueError`, with kube-apiserver's message where it has one, if the real server would not start.
"""

import re
from collections.abc import Callable
from pathlib import Path

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.admission_plugins.plugins import IMPLEMENTED, UNIMPLEMENTED
from crdkit.options.syntax import split_lists
from crdkit.testing.envtest.go_flags import Flags


def admission_control(flags: Flags) -> Flags:
    """Return the newer flags for ``--admission-control``, which names all plugins that run. Order has no effect."""
    if "enable-admission-plugins" in flags or "disable-admission-plugins" in flags:
        raise ValueError(
            "admission-control and enable-admission-plugins/disable-admission-plugins flags are mutually exclusive"
        )
    names = split_lists(flags["admission-control"])
    for name in names:
        if name not in IMPLEMENTED | UNIMPLEMENTED:
            raise ValueError(f'admission-control plugin "{name}" is unknown')
    return {"enable-admission-plugins": names, "disable-admission-plugins": sorted(IMPLEMENTED.difference(names))}


def authorization_config(flags: Flags) -> Flags:
    """Return ``--authorization-mode`` with the types of the authorizers in the file of ``--authorization-config``."""
    path = flags["authorization-config"][-1]
    if not path:
        return {}
    if any(name == "authorization-mode" or name.startswith("authorization-webhook-") for name in flags):
        raise ValueError(
            "--authorization-config can not be specified when --authorization-mode or --authorization-webhook-* flags "
            "are defined"
        )
    try:
        modes = [str(authorizer["type"]) for authorizer in yaml.read(Path(path).read_bytes()).value["authorizers"]]
    except (OSError, yaml.YamlError) as error:
        raise ValueError(f"--authorization-config: {error}") from error
    except KeyError, TypeError:
        modes = []
    if not modes:
        raise ValueError(f"--authorization-config: {path} needs a list of authorizers, each with a type")
    return {"authorization-mode": modes}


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
