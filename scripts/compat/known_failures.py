"""The recorded cases that crdkit does not match. Every other case must pass, and a listed one must fail.

After changing the list, run ``make compat-tables``.
"""

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True)
class KnownFailure:
    """Cases that fail on some Kubernetes versions for one reason. Those that depend on timing may also pass."""

    versions: tuple[str, ...]
    cases: tuple[str, ...]
    reason: str
    depends_on_timing: bool = False


_BEFORE_1_38: Final = ("1.37", "1.36", "1.35", "1.34", "1.33")
_ALL_VERSIONS: Final = ("1.38", *_BEFORE_1_38)
_JSON_WORDING: Final = (
    "The status code is the same, but crdkit does not copy the wording of these syntax errors of Go's JSON parser."
)
KNOWN_FAILURES: Final = (
    KnownFailure(
        _ALL_VERSIONS,
        ("controllers/namespaces/kubectl-delete-no-wait",),
        "It passes only if kubectl finishes within the five seconds before the namespace controller acts.",
        depends_on_timing=True,
    ),
    KnownFailure(_ALL_VERSIONS, ("objects/paging/continue-bad",), _JSON_WORDING),
    KnownFailure(_BEFORE_1_38, ("values/bodies/bom", "values/numbers/not-a-number-text"), _JSON_WORDING),
    KnownFailure(("1.38",), ("values/bodies/deep-nesting",), _JSON_WORDING),
    KnownFailure(
        ("1.33",),
        ("controllers/events/new-immutable",),
        "The causes are the same, but two of them format a time and a struct differently from Go.",
    ),
)


def known_failures(kube: str) -> dict[str, KnownFailure]:
    """Return the known failures of a Kubernetes version, by the key of the case."""
    return {case: failure for failure in KNOWN_FAILURES if kube in failure.versions for case in failure.cases}
