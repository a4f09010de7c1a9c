"""Serves CertificateSigningRequests (certificates.k8s.io/v1) and their /approval and /status subresources.

crdkit has no signing controller, so a certificate appears only if a client writes one to the status.
"""

from collections.abc import Iterable, Mapping
from typing import override

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.registry.tables.durations import human_duration
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy, SubresourceStrategy
from crdkit.apiserver.resources.certificates import validation
from crdkit.apiserver.resources.certificates.validation import DECISIONS, conditions_of


def _duration_cell(csr: JsonObject) -> str:
    seconds = csr["spec"].get("expirationSeconds")
    return "<none>" if seconds is None else human_duration(seconds)


def _condition_cell(csr: JsonObject) -> str:
    states = [next((decision for decision in DECISIONS if conditions_of(csr, decision)), "Pending")]
    if conditions_of(csr, "Failed"):
        states.append("Failed")
    if "certificate" in csr["status"]:
        states.append("Issued")
    return ",".join(states)


class CertificateSigningRequestStrategy(BuiltinStrategy):
    """Validates CertificateSigningRequests. The spec records who created the request, and never changes."""

    metadata_rules = CORE_METADATA_RULES
    unowned_fields = ("spec",)
    validate_name = staticmethod(names.path_segment)
    spec_check = staticmethod(validation.CSR_SPEC)
    selectable_paths = ("spec.signerName",)
    table_columns = (
        NAME_COLUMN,
        AGE_COLUMN,
        column("SignerName", "The signer that is asked for a certificate.", string_field("spec.signerName")),
        column("Requestor", "The user who created the request.", string_field("spec.username")),
        column("RequestedDuration", "The requested lifetime of the certificate.", _duration_cell),
        column("Condition", "The progress of the request.", _condition_cell),
    )

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        super().prepare(ctx, new, old)
        new["spec"] = new["spec"] | ctx.request.user.to_user_info() if old is None else old["spec"]

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return ()

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        for decision in DECISIONS:  # Edits to a decision are ignored; adding or removing one fails validation.
            for condition, original in zip(conditions_of(new, decision), conditions_of(old, decision), strict=False):
                if condition is not original:
                    condition.clear()
                    condition.update(original)
        _set_condition_times(new, old)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validation.validate_status_update(new, old, may_decide=False)

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {"approval": _ApprovalStrategy(self)}


class _ApprovalStrategy(SubresourceStrategy):
    """The /approval subresource, through which a CertificateSigningRequest gets its Approved or Denied condition."""

    reset_fields = ("spec",)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        copy_field(new["status"], old["status"], "certificate")
        _set_condition_times(new, old)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validation.validate_status_update(new, old, may_decide=True)


def _set_condition_times(new: JsonObject, old: JsonObject) -> None:
    """Fill in missing lastUpdateTime and lastTransitionTime values in a CertificateSigningRequest's conditions.

    Both default to the current time, but a condition whose status is unchanged keeps its old transition time.
    """
    now = time.now()
    previous = {
        (condition["type"], condition["status"]): condition["lastTransitionTime"]
        for condition in old["status"].get("conditions", ())
    }
    for condition in new["status"].get("conditions", ()):
        condition["lastUpdateTime"] = condition["lastUpdateTime"] or now
        if not condition["lastTransitionTime"]:
            condition["lastTransitionTime"] = previous.get((condition["type"], condition["status"])) or now
