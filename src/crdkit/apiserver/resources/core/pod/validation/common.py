"""Helpers shared by the pod validation modules: common checks, and the context object that every check receives."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import field
from functools import cached_property
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import MAX_INT32, between, invalid_if, one_of
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of

LINUX_ID: Final = between(0, MAX_INT32)
PULL_POLICY: Final = one_of("Always", "IfNotPresent", "Never")
NO_BACKSTEPS: Final = invalid_if(lambda path: ".." in path.split("/"), "must not contain '..'")
RELATIVE_PATH: Final = all_of(invalid_if(lambda path: path.startswith("/"), "must be a relative path"), NO_BACKSTEPS)
FILE_PATH: Final = Required(RELATIVE_PATH, invalid_if(re.compile(r"\.\.(?!/)").match, "must not start with '..'"))
TRIMMED_IMAGE: Final = invalid_if(
    lambda image: image != image.strip(fmt.SPACE), "must not have leading or trailing whitespace"
)


@record(frozen=False, slots=False)
class PodScope(Scope):
    """The context passed to every check of a Pod or pod template, so that it can look at the rest of the spec.

    For example, the check of a volume mount uses it to find out whether the volume exists.
    """

    spec: JsonObject
    allow_privileged: bool = True
    pod_name: str | None = None
    """None for a template."""
    old_spec: JsonObject = field(default_factory=dict)
    """The stored spec, or empty on create."""
    volumes: dict[str, JsonObject] = field(default_factory=dict)
    """The valid volumes by name. They are validated before the containers, which cannot mount invalid ones."""

    @cached_property
    def claim_names(self) -> set[str]:
        """The names of the pod's resource claims."""
        return {claim["name"] for claim in self.spec.get("resourceClaims", ()) if claim["name"]}

    @property
    def os(self) -> str:
        """The operating system that the pod declares, or an empty string."""
        return str(self.spec.get("os", {}).get("name", ""))


def union(noun: str, members: Mapping[str, Check]) -> Check:
    """Return a check that an object sets exactly one of several fields, such as a probe's ``exec`` or ``httpGet``.

    ``members`` maps each field to its own check, which runs only for the first field that is set. ``noun`` appears
    in messages such as "must specify a handler type".
    """

    def validate(obj: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        if present := [name for name in members if name in obj]:
            yield from members[present[0]](obj[present[0]], path / present[0], scope)
        else:
            yield errors.required(path, f"must specify a {noun} type")
        for name in present[1:]:
            yield errors.forbidden(path / _MISSPELLED.get(name, name), f"may not specify more than 1 {noun} type")

    return validate


_MISSPELLED: Final = {"cephfs": "cephFS", "downwardAPI": "downwarAPI"}
"""How kube-apiserver spells these fields in the error about a volume that has more than one source."""
