"""The base of the subresources that change one part of a Pod's spec."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Final, override

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.registry.metadata import reset_metadata
from crdkit.apiserver.resources.builtin.strategy import SubresourceStrategy
from crdkit.apiserver.resources.core.pod.validation.spec import validate_pod
from crdkit.apiserver.trace.decisions import note_ignored

WHOLE_POD: Final = ROOT.key("")
"""How kube-apiserver prints the empty field path of an error about the whole pod."""


class SpecUpdateStrategy(SubresourceStrategy, ABC):
    """The base for Pod subresources, such as /resize, that update a few spec fields and ignore all other changes."""

    reset_fields = ()  # As in kube-apiserver, a writer comes to own the status that it sends.

    @abstractmethod
    def copy_changes(self, spec: JsonObject, requested: JsonObject) -> None:
        """Copy the fields that this subresource may change from ``requested``, the client's pod spec, into ``spec``.

        ``spec`` starts as a copy of the stored spec.
        """

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        reset_metadata(new, old)
        self.ignore_field(new, old, "status")
        requested, new["spec"] = new["spec"], deep_copy(old["spec"])
        self.copy_changes(new["spec"], requested)
        note_ignored(SPEC, requested, new["spec"])
        self.parent.prepare_for_update(new, old)
        if self.parent.changes_generation(new, old):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_pod(new, old, self.kube, allow_privileged=self.parent.options["allow_privileged"])
