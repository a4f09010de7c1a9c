"""Finds the built-in objects in some manifests that must wait until a program's admission webhook works."""

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS, BuiltinKind, all_kinds
from crdkit.simulation.objects import POD, WORKLOADS
from crdkit.simulation.programs.options import Programs, split_pattern

_CONFIGURATIONS: Final = (MUTATING_WEBHOOKS.kind, VALIDATING_WEBHOOKS.kind)


def follow_their_webhook(
    manifests: Sequence[Json], installed: Sequence[JsonObject], programs: Programs, kube: KubeVersion
) -> list[bool]:
    """Return for each manifest whether it comes after a webhook configuration with a rule for its built-in kind.

    ``installed`` are the configurations that come before all manifests. A workload also counts as its pods. Webhook
    configurations never wait, and neither do objects with a program, since that may be the webhook's own. The
    manifests need not be valid.
    """
    kinds = {(kind.api_version, kind.kind): kind for kind in all_kinds(kube)}
    rules = [rule for configuration in installed for rule in _rules(configuration)]
    results = []
    for manifest in manifests:
        obj = manifest if isinstance(manifest, dict) else {}
        kind = kinds.get((str(obj.get("apiVersion")), str(obj.get("kind"))))
        is_covered = False
        if kind and kind.kind in _CONFIGURATIONS:
            rules += _rules(obj)
        elif kind:
            admitted = [kind, POD] if kind in WORKLOADS else [kind]
            is_covered = any(_covers(rule, admitted_kind) for rule in rules for admitted_kind in admitted)
        results.append(is_covered and not has_program(obj, programs))
    return results


def _rules(configuration: JsonObject) -> Iterator[JsonObject]:
    for webhook in items_at(configuration, "webhooks"):
        yield from (rule for rule in items_at(webhook, "rules") if isinstance(rule, dict))


def _covers(rule: JsonObject, kind: BuiltinKind) -> bool:
    group = kind.api_version.rpartition("/")[0]
    has_group = any(name in ("*", group) for name in items_at(rule, "apiGroups"))
    return has_group and any(name in ("*", "*/*", kind.plural) for name in items_at(rule, "resources"))


def has_program(obj: JsonObject, programs: Programs) -> bool:
    """Return whether a manifest, which need not be valid, has a container with the image of a program."""
    patterns = [split_pattern(pattern)[0] for pattern, _ in programs.commands]
    spec = obj.get("spec")
    for field in ("jobTemplate", "template"):
        if isinstance(spec, dict) and isinstance(spec.get(field), dict):
            spec = spec[field].get("spec")
    containers = [*items_at(spec, "initContainers"), *items_at(spec, "containers")]
    images = [str(container.get("image")) for container in containers if isinstance(container, dict)]
    return any(fnmatchcase(image, pattern) for image in images for pattern in patterns)
