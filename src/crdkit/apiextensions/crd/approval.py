"""The approval annotation that CRDs in the k8s.io and kubernetes.io groups need (KEP-2337)."""

import enum
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.conditions import Condition
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject

ANNOTATION: Final = "api-approved.kubernetes.io"
_PROTECTED: Final = ("k8s.io", "kubernetes.io")
_REQUIREMENT: Final = f'protected groups must have approval annotation "{ANNOTATION}"'
_SEE: Final = "see https://github.com/kubernetes/enhancements/pull/1111"


class ApprovalState(enum.Enum):
    """The state of a CRD's ``api-approved.kubernetes.io`` annotation.

    Each value is the status and reason of the resulting KubernetesAPIApprovalPolicyConformant condition.
    """

    INVALID = ("False", "InvalidAnnotation")
    APPROVED = ("True", "ApprovedAnnotation")
    BYPASSED = ("False", "UnapprovedAnnotation")
    MISSING = ("False", "MissingAnnotation")


class Approval(NamedTuple):
    """The state of a CRD's ``api-approved.kubernetes.io`` annotation, and a message for errors and conditions."""

    state: ApprovalState
    message: str


def is_protected(group: str) -> bool:
    """Return whether an API group is reserved for the Kubernetes project."""
    return group in _PROTECTED or group.endswith((".k8s.io", ".kubernetes.io"))


def approval_of(metadata: JsonObject) -> Approval:
    """Classify a CRD's ``api-approved.kubernetes.io`` annotation as missing, approved, bypassed or invalid.

    A URL means approved, and a value that starts with "unapproved" means bypassed.
    """
    annotation = (metadata.get("annotations") or {}).get(ANNOTATION, "")
    if not annotation:
        return Approval(ApprovalState.MISSING, f"{_REQUIREMENT}, {_SEE}")
    if annotation.startswith("unapproved"):
        return Approval(ApprovalState.BYPASSED, f"not approved: {fmt.quote(annotation)}")
    if _is_url(annotation):
        return Approval(ApprovalState.APPROVED, f"approved in {annotation}")
    message = f'{_REQUIREMENT} with either a URL or a reason starting with "unapproved", {_SEE}'
    return Approval(ApprovalState.INVALID, message)


def _is_url(string: str) -> bool:
    from crdkit.apimachinery.gocompat import net_url  # noqa: PLC0415 (start-up time)

    try:
        url = net_url.parse_request_uri(string)
    except net_url.UrlError:
        return False
    return bool(url.host and url.scheme)


def approval_condition(crd: JsonObject) -> Condition | None:
    """Return a CRD's KubernetesAPIApprovalPolicyConformant condition.

    Returns None unless its group is under k8s.io or kubernetes.io.
    """
    if not is_protected(crd["spec"]["group"]):
        return None
    state, message = approval_of(crd["metadata"])
    status, reason = state.value
    return Condition("KubernetesAPIApprovalPolicyConformant", status, reason, message)
