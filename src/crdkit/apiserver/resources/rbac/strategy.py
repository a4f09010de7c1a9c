"""The base class for RBAC roles and bindings, which checks their writes for privilege escalation."""

from abc import ABC, abstractmethod
from typing import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import is_garbage_collection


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
        if checker is not None and not (old and is_garbage_collection(new, old)):
            await self.check_escalation(checker, ctx.request, new, old)
