"""The recorded cases that crdkit does not match. Every other case must pass, and a listed one must fail.

After changing the list, run ``make compat-tables``.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True)
class KnownFailure:
    """Cases that fail on some Kubernetes versions for one reason. Those that depend on timing may also pass."""

    versions: tuple[str, ...]
    cases: tuple[str, ...]
    reason: str
    depends_on_timing: bool = False


KNOWN_FAILURES: Final = (
    KnownFailure(
        ("1.36", "1.33"),
        (
            "admission/policy/param-by-selector",
            "admission/policy/param-config-map",
            "admission/policy/param-in-the-object-namespace",
        ),
        "The recorded server did not find the policy's parameter ConfigMap. crdkit finds it, as 1.34 and 1.35 did.",
    ),
    KnownFailure(
        ("1.36", "1.34"),
        ("controllers/namespaces/kubectl-delete-no-wait",),
        "It passes only if kubectl finishes within the five seconds before the namespace controller acts.",
        depends_on_timing=True,
    ),
    KnownFailure(
        ("1.37", "1.34"),
        (
            "apply/json-patch/bad-bodies-ignore",
            "objects/paging/continue-bad",
            "values/bodies/bom",
            "values/bodies/deep-nesting",
            "values/numbers/not-a-number-text",
        ),
        "Go's JSON errors are worded differently in those builds. crdkit uses the wording of the other versions.",
    ),
    KnownFailure(
        ("1.34",),
        ("protocol/reviews/self-rules-kubectl",),
        "crdkit lets every user read `/.well-known`, as the recorded servers of the other versions did.",
    ),
)


def known_failures(kube: str) -> dict[str, KnownFailure]:
    """Return the known failures of a Kubernetes version, by the key of the case."""
    return {case: failure for failure in KNOWN_FAILURES if kube in failure.versions for case in failure.cases}
