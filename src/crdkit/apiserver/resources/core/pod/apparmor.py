"""Copies a new Pod's AppArmor profiles between the deprecated annotations and the newer fields (KEP-24)."""

from crdkit.apimachinery.meta.errors import field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.rules import Scope
from crdkit.apiserver.resources.core.pod.traversal import all_containers
from crdkit.apiserver.resources.core.pod.validation.annotations import APPARMOR_PREFIX, format_profile, parse_profile
from crdkit.apiserver.resources.core.pod.validation.security import APPARMOR_PROFILE
from crdkit.apiserver.resources.core.pod.warnings import APPARMOR_DEPRECATION


def sync_apparmor_profiles(pod: JsonObject, kube: KubeVersion) -> list[str]:
    """Copy AppArmor profiles from a Pod's deprecated annotations to containers that lack ``appArmorProfile``.

    Older Kubernetes releases also copy the other way, if an annotation is missing. Modifies ``pod``, and returns a
    deprecation warning for each container whose profile was set only by an annotation.
    """
    metadata, spec = pod["metadata"], pod["spec"]
    warnings: list[str] = []
    if spec.get("os") == {"name": "windows"}:
        return []
    default = spec["securityContext"].get("appArmorProfile")
    for container in all_containers(spec):
        key, own = APPARMOR_PREFIX + container["name"], container.get("securityContext", {}).get("appArmorProfile")
        if (annotation := metadata.get("annotations", {}).get(key)) is None:
            if not kube.has(Feature.NO_APPARMOR_ANNOTATIONS) and _is_valid(own or default, kube):
                metadata.setdefault("annotations", {})[key] = format_profile(own or default)
        elif own is None and (profile := parse_profile(annotation)) != default:
            warnings.append(field_warning((METADATA / "annotations").key(key), APPARMOR_DEPRECATION))
            if _is_valid(profile, kube):
                container.setdefault("securityContext", {})["appArmorProfile"] = profile
    return warnings


def _is_valid(profile: JsonObject | None, kube: KubeVersion) -> bool:
    return profile is not None and not any(APPARMOR_PROFILE(profile, ROOT, Scope(kube)))
