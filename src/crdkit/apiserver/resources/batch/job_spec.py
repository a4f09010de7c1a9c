"""The rules for a JobSpec that apply both in a Job and in a CronJob's job template."""

from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.batch.job_policies import validate_policies
from crdkit.apiserver.resources.builtin.checks import DOMAIN_PREFIXED_PATH, max_characters, non_negative, one_of
from crdkit.apiserver.resources.builtin.declarative import as_declared
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, struct
from crdkit.apiserver.resources.core.pod.warnings import pod_warnings
from crdkit.apiserver.resources.core.workloads.validation import validate_pod_template

_COUNTS: Final = ("parallelism", "completions", "activeDeadlineSeconds", "backoffLimit", "ttlSecondsAfterFinished")
_PER_INDEX_COUNTS: Final = ("backoffLimitPerIndex", "maxFailedIndexes")
# These two limits keep the lists of indexes in the status small.
_INDEXED_LIMIT: Final = 100_000
_LARGE_JOB_LIMIT: Final = 10_000


def set_failure_policy_defaults(spec: JsonObject) -> None:
    """Default the status of each ``onPodConditions`` entry in a pod failure policy to ``True``, in place."""
    for rule in spec.get("podFailurePolicy", {}).get("rules") or ():
        for pattern in rule.get("onPodConditions", ()):
            pattern["status"] = pattern.get("status") or "True"


def job_spec_warnings(spec: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[str]:
    """Yield warnings about a JobSpec's pod template, and about Indexed Jobs that are too large to track reliably."""
    if spec.get("completionMode") == "Indexed" and _is_large(spec) and spec.get("parallelism", 0) > _LARGE_JOB_LIMIT:
        yield (
            field_warning(
                path,
                "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than "
                "10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail",
            )
        )
    yield from pod_warnings(spec["template"], path / "template", kube)


def _is_large(spec: JsonObject) -> bool:
    return bool(spec.get("completions", 0) > _INDEXED_LIMIT)


def _validate_completion_mode(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    mode = spec.get("completionMode", "NonIndexed")
    if mode == "Indexed":
        yield from _validate_indexed(spec, path)
    elif mode == "NonIndexed":
        detail = "requires indexed completion mode"
        yield from (errors.invalid(path / name, spec[name], detail) for name in _PER_INDEX_COUNTS if name in spec)


def _validate_indexed(spec: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    limits = [
        ("parallelism", _INDEXED_LIMIT, "{} when completion mode is Indexed"),
        ("maxFailedIndexes", spec.get("completions"), "completions"),
        ("maxFailedIndexes", _INDEXED_LIMIT, "{}"),
    ]
    if "completions" not in spec:
        yield errors.required(path / "completions", "when completion mode is Indexed")
    elif _is_large(spec) and "backoffLimitPerIndex" in spec:
        if "maxFailedIndexes" not in spec:
            detail = f"must be specified when completions is above {_INDEXED_LIMIT}"
            yield errors.required(path / "maxFailedIndexes", detail)
        wording = f"{{}} when completions are above {_INDEXED_LIMIT} and used with backoff limit per index"
        limits += [(name, _LARGE_JOB_LIMIT, wording) for name in ("parallelism", "maxFailedIndexes")]
    for name, limit, wording in limits:
        if limit is not None and name in spec and spec[name] > limit:
            yield errors.invalid(path / name, spec[name], f"must be less than or equal to {wording.format(limit)}")


def _validate_restart_policy(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    policy, path = spec["template"]["spec"]["restartPolicy"], path / "template" / "spec" / "restartPolicy"
    if policy == "Always":  # This is the default for pod templates, so the client probably omitted the field.
        yield errors.required(path, 'valid values: "OnFailure", "Never"')
    elif policy not in ("OnFailure", "Never"):
        yield errors.not_supported(path, policy, ["OnFailure", "Never"])
    elif policy == "OnFailure" and "podFailurePolicy" in spec:
        yield errors.invalid(path, policy, 'only "Never" is supported when podFailurePolicy is specified')


def _validate_max_failed_indexes(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if "maxFailedIndexes" not in spec or "backoffLimitPerIndex" in spec:
        return
    path /= "backoffLimitPerIndex"
    if scope.kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        yield from as_declared([errors.required(path, "must be set when maxFailedIndexes is set")], scope.kube)
    else:
        yield errors.required(path, "when maxFailedIndexes is specified")


def _validate_replacement_policy(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    supported = one_of("Failed") if "podFailurePolicy" in spec else one_of("Failed", "TerminatingOrFailed")
    return struct(podReplacementPolicy=supported)(spec, path, scope)


JOB_SPEC: Final = all_of(
    non_negative(*_COUNTS, *_PER_INDEX_COUNTS),
    _validate_max_failed_indexes,
    struct(managedBy=all_of(DOMAIN_PREFIXED_PATH, max_characters(63)), completionMode=one_of("NonIndexed", "Indexed")),
    _validate_completion_mode,
    validate_policies,
    _validate_replacement_policy,
    _validate_restart_policy,
    validate_pod_template,
)
"""The check of a JobSpec apart from its selector. Defaults such as ``backoffLimit`` need not be set."""
