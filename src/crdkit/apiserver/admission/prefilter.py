"""A quick check that lets a write skip admission webhooks and policies when none of them can apply.

It compares only API groups, resources, operations and label selectors. If those match, the slower
`crdkit.apiserver.admission.matching` makes the exact decision.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.admission.attributes import AdmittedResource
from crdkit.apiserver.admission.configurations import Configurations
from crdkit.apiserver.admission.matching import object_labels, object_selector_matches, rule_covers
from crdkit.apiserver.admission.namespaces import Namespaces
from crdkit.apiserver.storage.errors import Corrupted

MAX_SELECTOR_TERMS: Final = 200
"""With more selector terms than this, the prefilter leaves them to exact matching, which yields to other requests."""

_MATCH_ALL: Final = {"apiGroups": ["*"], "operations": ["*"], "resources": ["*/*"]}


class Candidate(NamedTuple):
    """The label selectors that a write must match for one admission webhook or policy to apply.

    The fields are lists because a policy and its binding can each have a namespace and an object selector.
    """

    namespace_selectors: Sequence[JsonObject] = ()
    object_selectors: Sequence[JsonObject] = ()


class Prefilter:
    """Finds the webhooks and policies of one admission phase, mutating or validating, that could match a write."""

    def __init__(
        self, configurations: Configurations, webhooks: BuiltinKind, policies: BuiltinKind, bindings: BuiltinKind
    ) -> None:
        self._configurations = configurations
        self._webhooks, self._policies, self._bindings = webhooks, policies, bindings
        self._generation = -1
        self._rules_by_group: dict[str, list[tuple[JsonObject, list[Candidate]]]] = {}

    def candidates(self, target: AdmittedResource, operation: str, subresource: str) -> list[Candidate]:
        """Return a `Candidate` for each webhook or policy whose rules cover this operation and resource.

        If one has no label selectors, or the selectors are too large to check quickly, the result is a single
        candidate that matches every write.
        """
        self._refresh()
        if not self._rules_by_group:
            return []
        candidates, terms = [], 0
        for candidate in self._covering(target, operation, subresource):
            candidates.append(candidate)
            terms += sum(_count_terms(selector) for selectors in candidate for selector in selectors)
            if terms > MAX_SELECTOR_TERMS or not any(candidate):
                return [Candidate()]
        return candidates

    def _covering(self, target: AdmittedResource, operation: str, subresource: str) -> Iterator[Candidate]:
        for group, resource in {version.resource[::2] for version in (target.requested, *target.equivalents)}:
            for rule, candidates in (*self._rules_by_group.get(group, ()), *self._rules_by_group.get("*", ())):
                if rule_covers(rule, operation, resource, subresource):
                    yield from candidates

    def _refresh(self) -> None:
        """Rebuild the index of webhook and policy rules by API group, if the admission configuration has changed."""
        configurations = self._configurations
        if self._generation == configurations.generation:
            return
        self._rules_by_group = {}
        for configuration in configurations.objects(self._webhooks).values():
            for webhook in configuration.get("webhooks") or ():
                self._index(webhook.get("rules") or (), [_candidate(webhook)])
        bindings: dict[str, list[JsonObject]] = {}
        for binding in configurations.objects(self._bindings).values():
            bindings.setdefault(binding["spec"]["policyName"], []).append(binding["spec"].get("matchResources") or {})
        for name, policy in configurations.objects(self._policies).items():
            constraints = policy["spec"]["matchConstraints"]
            if policy["spec"].get("paramKind") is None:
                candidates = [_candidate(constraints, criteria) for criteria in bindings.get(name, ())]
            else:  # An unknown paramKind is an error even if no binding matches.
                candidates = [_candidate(constraints)]
            self._index(constraints.get("resourceRules") or (_MATCH_ALL,), candidates)
        self._generation = configurations.generation

    def _index(self, rules: Iterable[JsonObject], candidates: list[Candidate]) -> None:
        for rule in rules:
            for group in set(rule.get("apiGroups") or ()):
                self._rules_by_group.setdefault(group, []).append((rule, candidates))


def any_selects(
    candidates: Iterable[Candidate], namespaces: Namespaces, namespace: str, *objects: JsonObject | None
) -> bool:
    """Return whether a write could match the namespace and object selectors of at least one webhook or policy.

    ``objects`` are the write's new and old object. Namespace selectors are ignored if ``namespace`` is empty.
    """
    try:
        labels = namespaces.stored_labels(namespace) if namespace else None
    except StatusError, Corrupted:
        return True  # Exact matching reports the error, if it needs the namespace.
    label_sets = None
    for namespace_selectors, object_selectors in candidates:
        selected = True
        for selector in namespace_selectors:
            selected &= labels is None or structured_selectors.matches(selector, labels)
        for selector in object_selectors:
            label_sets = label_sets or object_labels(*objects)
            selected &= object_selector_matches(selector, label_sets)
        if selected:
            return True
    return False


def _candidate(*criteria: JsonObject) -> Candidate:
    def selectors(field: str) -> list[JsonObject]:
        return [criterion[field] for criterion in criteria if _count_terms(criterion.get(field) or {})]

    return Candidate(selectors("namespaceSelector"), selectors("objectSelector"))


def _count_terms(selector: JsonObject) -> int:
    """Measure how much work matching a label selector takes, by counting its labels, expressions and their values."""
    expressions = selector.get("matchExpressions") or ()
    return len(selector.get("matchLabels") or ()) + sum(
        1 + len(expression.get("values") or ()) for expression in expressions
    )
