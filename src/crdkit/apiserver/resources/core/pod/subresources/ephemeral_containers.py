"""The pods/ephemeralcontainers subresource, which ``kubectl debug`` uses."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.updates import describe_changes
from crdkit.apiserver.resources.core.pod.subresources.spec_update import WHOLE_POD, SpecUpdateStrategy
from crdkit.apiserver.resources.core.pod.traversal import all_containers
from crdkit.apiserver.resources.core.pod.validation.annotations import MIRROR_POD

_MAX_DIFFS: Final = 2
"""The most containers whose changes an error shows, since a crafted diff can take a second."""


class EphemeralContainersStrategy(SpecUpdateStrategy):
    """Lets ephemeral containers be added, but not changed or removed."""

    @override
    def copy_changes(self, spec: JsonObject, requested: JsonObject) -> None:
        copy_field(spec, requested, "ephemeralContainers")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        if MIRROR_POD in old["metadata"].get("annotations", ()):
            yield errors.forbidden(WHOLE_POD, "static pods do not support ephemeral containers")
            return
        yield from super().validate_update(new, old)
        path = SPEC / "ephemeralContainers"
        by_name = {container["name"]: container for container in new["spec"].get("ephemeralContainers", ())}
        changed = 0
        for before in old["spec"].get("ephemeralContainers", ()):
            subject = f'existing ephemeral containers "{before["name"]}"'
            if (after := by_name.get(before["name"])) is None:
                yield errors.forbidden(path, f"{subject} may not be removed\n")
            elif not semantic_equal("core.v1.EphemeralContainer", after, before, self.kube):
                changed += 1
                changes = ""
                if changed <= _MAX_DIFFS:
                    changes = describe_changes("core.v1.EphemeralContainer", after, before, self.kube)
                yield errors.forbidden(path, f"{subject} may not be changed\n{changes}")
        if self.kube.has(Feature.CONTAINER_NAME_IN_STATUS):
            yield from _validate_no_statuses(new["spec"], old)


def _validate_no_statuses(spec: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Reject a new ephemeral container whose name is in a status that belongs to no container."""
    lists = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
    taken = {status["name"] for name in lists for status in old["status"].get(name, ())}
    taken -= {container["name"] for container in all_containers(old["spec"])}
    for container, path in items(spec, "ephemeralContainers", SPEC):
        if container["name"] in taken:
            yield errors.forbidden(
                path / "name",
                f"a status for container {fmt.quote(container['name'])} is still present; "
                "the name may not be reused until the previous container's status is removed",
            )
