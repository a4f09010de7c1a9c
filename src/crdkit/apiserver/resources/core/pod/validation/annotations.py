"""Validation of the pod annotations that Kubernetes interprets, such as seccomp, AppArmor and deletion cost."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.gocompat.json_scanner import JsonError
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apiserver.resources.builtin.checks import MAX_INT32
from crdkit.apiserver.resources.builtin.rules import Scope
from crdkit.apiserver.resources.core.pod.traversal import all_containers, containers_with_paths
from crdkit.apiserver.resources.core.pod.validation.common import RELATIVE_PATH, PodScope
from crdkit.apiserver.resources.core.pod.validation.scheduling import TOLERATIONS

MIRROR_POD: Final = "kubernetes.io/config.mirror"
POD_SECCOMP: Final = "seccomp.security.alpha.kubernetes.io/pod"
SECCOMP_PREFIX: Final = "container.seccomp.security.alpha.kubernetes.io/"
APPARMOR_PREFIX: Final = "container.apparmor.security.beta.kubernetes.io/"
_DELETION_COST: Final = "controller.kubernetes.io/pod-deletion-cost"
_TOLERATIONS: Final = "scheduler.alpha.kubernetes.io/tolerations"
_INTEGER: Final = re.compile(r"0|[1-9][0-9]{0,9}|-[0-9]{1,10}")
_PROFILE_TYPES: Final = {"unconfined": "Unconfined", "runtime/default": "RuntimeDefault"}


def parse_profile(annotation: str) -> JsonObject:
    """Convert a seccomp or AppArmor annotation value to the equivalent securityContext profile.

    For example, ``runtime/default`` becomes ``{"type": "RuntimeDefault"}``. An invalid value gets the type "".
    """
    if annotation.startswith("localhost/"):
        return {"type": "Localhost", "localhostProfile": annotation.removeprefix("localhost/")}
    return {"type": _PROFILE_TYPES.get(annotation, "")}


def format_profile(profile: JsonObject) -> str:
    """Convert a seccompProfile or appArmorProfile to the equivalent annotation value, such as ``runtime/default``."""
    if profile["type"] == "Localhost":
        return f"localhost/{profile['localhostProfile']}"
    return next(annotation for annotation, name in _PROFILE_TYPES.items() if name == profile["type"])


def _parse_seccomp(annotation: str) -> JsonObject:
    return parse_profile("runtime/default" if annotation == "docker/default" else annotation)


def validate_pod_annotations(annotations: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate the well-known annotations of a Pod or template."""
    container_names = {container["name"] for container in all_containers(scope.spec)}
    for key, value in annotations.items():
        if key == MIRROR_POD and "nodeName" not in scope.spec:
            yield errors.invalid(path.key(key), value, "must set spec.nodeName if mirror pod annotation is set")
        elif key == _DELETION_COST and not (_INTEGER.fullmatch(value) and -MAX_INT32 - 1 <= int(value) <= MAX_INT32):
            yield errors.invalid(path.key(key), value, "must be a 32bit integer")
        elif key == _TOLERATIONS and value:
            yield from _validate_tolerations(value, path, scope)
        elif key == POD_SECCOMP or key.startswith(SECCOMP_PREFIX):
            yield from _validate_seccomp(value, path / key, scope)
        elif key.startswith(APPARMOR_PREFIX):
            if (name := key.removeprefix(APPARMOR_PREFIX)) not in container_names:
                yield errors.invalid(path.key(key), name, "container not found")
            if value and not parse_profile(value)["type"]:
                yield errors.invalid(path.key(key), value, f"invalid AppArmor profile name: {fmt.quote(value)}")


def _validate_seccomp(annotation: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    profile = _parse_seccomp(annotation)
    if not profile["type"]:
        yield errors.invalid(path, annotation, "must be a valid seccomp profile")
    yield from RELATIVE_PATH(profile.get("localhostProfile", ""), path, scope)


def _validate_tolerations(annotation: str, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    try:
        tolerations = decode("[]core.v1.Toleration", json.decode(annotation.encode()), kube=scope.kube).value
    except (JsonError, DecodeError) as error:
        return [errors.invalid(path, _TOLERATIONS, str(error))]
    return TOLERATIONS(tolerations or [], path / _TOLERATIONS, scope)


def validate_annotation_update(new: JsonObject, old: JsonObject, scope: PodScope) -> Iterator[FieldError]:
    """Validate the annotations of an updated Pod, some of which are immutable."""
    after, before = (pod["metadata"].get("annotations", {}) for pod in (new, old))
    path = ROOT / "metadata" / "annotations"
    for key in before | after:
        if (key == MIRROR_POD or key.startswith(APPARMOR_PREFIX)) and after.get(key) != before.get(key):
            subject = "mirror pod annotation" if key == MIRROR_POD else "AppArmor annotations"
            yield errors.forbidden(path.key(key), f"may not {'remove or update' if key in before else 'add'} {subject}")
    yield from validate_pod_annotations(after, path, scope)


def validate_profiles_match(pod: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate that a pod's seccomp and AppArmor annotations name the same profiles as its securityContext fields."""
    if not (annotations := pod["metadata"].get("annotations")):
        return
    spec, path = pod["spec"], path / "spec"
    if POD_SECCOMP in annotations:
        yield from _compare("seccomp", _parse_seccomp(annotations[POD_SECCOMP]), spec["securityContext"], path)
    for container, item_path in containers_with_paths(spec, path):
        context = container.get("securityContext", {})
        if (value := annotations.get(SECCOMP_PREFIX + container["name"])) is not None:
            yield from _compare("seccomp", _parse_seccomp(value), context, item_path)
        if (value := annotations.get(APPARMOR_PREFIX + container["name"])) is not None and scope.os != "windows":
            yield from _compare("appArmor", parse_profile(value), spec["securityContext"] | context, item_path)


def _compare(mechanism: str, annotated: JsonObject, context: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    profile, path = context.get(f"{mechanism}Profile"), path / "securityContext" / f"{mechanism}Profile"
    if not profile or profile["type"] not in ("Localhost", *_PROFILE_TYPES.values()):
        return
    if profile["type"] != annotated["type"]:
        yield errors.forbidden(path / "type", f"{mechanism.lower()} type in annotation and field must match")
    elif profile["type"] == "Localhost" and profile != annotated:
        yield errors.forbidden(
            path / "localhostProfile", f"{mechanism.lower()} profile in annotation and field must match"
        )
