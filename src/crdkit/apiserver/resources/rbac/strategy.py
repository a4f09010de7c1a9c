"""The base class for RBAC roles and bindings, which checks their writes for privilege escalation."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.strategy import equal_except
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

_GARBAGE_COLLECTION_FIELDS: Final = ("finalizers", "ownerReferences", "managedFields", "resourceVersion")


class RbacStrategy(BuiltinStrategy, ABC):
    """The base for kinds that grant permissions. Users cannot grant what they do not hold themselves."""

    metadata_rules = CORE_METADATA_RULES
    allow_create_on_update = True
    allow_unsafe_deletion = False
    validate_name = staticmethod(names.path_segment)

    @abstractmethod
    async def check_escalation(
        self, checker: EscalationChecker, request: Request, new: JsonObject, old: JsonObject | None
    ) -> None:
        """Raise `StatusError` (403) if writing ``new`` would escalate the requesting user's privileges."""

    @override
    async def authorize(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        checker = ctx.cluster.access_control.escalation if ctx.cluster else None
        if checker is not None and not (old and _is_garbage_collection(new, old)):
            await self.check_escalation(checker, ctx.request, new, old)


def _is_garbage_collection(new: JsonObject, old: JsonObject) -> bool:
    """Return whether an update changes only the fields that the garbage collector writes."""
    same_metadata = equal_except(new["metadata"], old["metadata"], *_GARBAGE_COLLECTION_FIELDS)
    return same_metadata and equal_except(new, old, "metadata")
