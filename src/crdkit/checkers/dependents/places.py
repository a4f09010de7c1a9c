"""The table of the places that can name a version of a CRD, with how to find each and what to do about it."""

import enum
from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema import structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.managedfields import last_applied, type_converter
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.typed.validate import find_errors
from crdkit.checkers.manifests.parse.identity import entry_versions
from crdkit.checkers.manifests.render.helm import records

_ADMISSION: Final = "admissionregistration.k8s.io"
_KOPF_SUFFIX: Final = "/last-handled-configuration"
"""The end of the annotation in which kopf keeps an object as its handlers last saw it. An operator picks the prefix."""


class Target:
    """A CRD, and the versions of it that are ``kept``. Any other version is *old*, even if the CRD no longer has it."""

    def __init__(self, crd: JsonObject, kept: Collection[str]) -> None:
        self.name: Final[str] = crd["metadata"]["name"]
        self.group: Final[str] = crd["spec"]["group"]
        self.kind: Final[str] = crd["spec"]["names"]["kind"]
        self.plural: Final[str] = crd["spec"]["names"]["plural"]
        self.kept: Final = frozenset(kept)
        self.versions: Final = {version["name"]: version for version in crd["spec"]["versions"]}

    @cached_property
    def types(self) -> dict[str, Type]:
        """The field names and types of each version."""
        schemas = {name: structural.build(version_schema(version) or {}) for name, version in self.versions.items()}
        return {name: type_converter.from_structural(schema, DEFAULT) for name, schema in schemas.items()}

    def versions_in(self, references: Iterable[Json]) -> Iterator[str]:
        """Yield the version of each object or reference that has the CRD's group and kind."""
        for reference in references:
            group, _, version = string_at(reference, "apiVersion").partition("/")
            if (group, string_at(reference, "kind")) == (self.group, self.kind):
                yield version


class Action(enum.Enum):
    """The action of ``migrate-storage`` for a place that names an old version."""

    REPAIR = enum.auto()
    REPORT = enum.auto()
    """Its source is outside the cluster, so a repair would not last."""
    MENTION = enum.auto()
    """Nothing stops working without the version."""


class Scope(enum.Enum):
    """The objects that can have a place in their metadata."""

    CUSTOM_RESOURCES = enum.auto()
    ALL_OBJECTS = enum.auto()


class Place(NamedTuple):
    """Where a version can be named: in the metadata of a `Scope`, or in the objects of some ``plural.group``."""

    name: str
    where: Scope | tuple[str, ...]
    find: Callable[[JsonObject, Target], Iterable[str]]
    """Yields the versions that an object names in this place."""
    action: Action
    effect: str
    """The consequence of removing the version, as a part of a message."""
    remedy: str

    def old_versions(self, obj: JsonObject, target: Target) -> list[str]:
        """Return the old versions that an object names in this place."""
        return sorted(set(self.find(obj, target)) - target.kept)


def annotation_content(obj: JsonObject, key: str) -> JsonObject:
    """Return the JSON object in an annotation. It is empty if the annotation is absent or has other text."""
    try:
        return mapping_at(json.decode(string_at(obj, "metadata", "annotations", key).encode() or b"{}"))
    except json.JsonError:
        return {}


def _in_last_applied(obj: JsonObject, target: Target) -> Iterable[str]:
    return target.versions_in([annotation_content(obj, last_applied.ANNOTATION)])


def _in_owner_references(obj: JsonObject, target: Target) -> Iterable[str]:
    return target.versions_in(items_at(obj, "metadata", "ownerReferences"))


def _in_kopf_state(obj: JsonObject, target: Target) -> Iterator[str]:
    """Yield the versions whose shape kopf's state has, unless it fits a kept one. It has no apiVersion."""
    for key in mapping_at(obj, "metadata", "annotations"):
        if key.endswith(_KOPF_SUFFIX):
            state = annotation_content(obj, key)
            fitting = [name for name, type_ in target.types.items() if not find_errors(type_, state, duplicates=True)]
            if target.kept.isdisjoint(fitting):
                yield from fitting


def _in_helm_record(secret: JsonObject, target: Target) -> Iterable[str]:
    revision = records.decode(secret) or {}
    is_mentioned = f"{target.group}/" in string_at(revision, "manifest")  # Parsing takes far longer.
    return target.versions_in(records.manifests_of(revision) if is_mentioned else ())


def _in_rules(rules: Iterable[Json], target: Target) -> Iterator[str]:
    """Yield the versions of the rules that match requests which no rule for a kept version matches."""
    versions: dict[tuple[str, str], set[str]] = {}
    for rule in rules:
        groups, operations = items_at(rule, "apiGroups"), items_at(rule, "operations")
        for resource in items_at(rule, "resources"):
            plural, _, subresource = resource.partition("/")
            if plural == "*" and "*" in items_at(rule, "apiVersions"):  # It stands in for no rule about this CRD.
                continue
            # A rule for all resources of all groups is not meant for this CRD.
            if (target.group in groups and plural in (target.plural, "*")) or (
                "*" in groups and plural == target.plural
            ):
                for operation in ("CREATE", "UPDATE", "DELETE") if "*" in operations else operations:
                    versions.setdefault((operation, subresource), set()).update(items_at(rule, "apiVersions"))
    for named in versions.values():
        if named.isdisjoint({"*", *target.kept}):
            yield from named


def _in_webhooks(configuration: JsonObject, target: Target) -> Iterable[str]:
    # Kubebuilder makes a webhook for each version, so one webhook of a configuration can stand in for another.
    return _in_rules((rule for hook in items_at(configuration, "webhooks") for rule in items_at(hook, "rules")), target)


def _in_policy(policy: JsonObject, target: Target) -> Iterator[str]:
    for matcher in ("matchConstraints", "matchResources"):
        for rules in ("resourceRules", "excludeResourceRules"):
            yield from _in_rules(items_at(policy, "spec", matcher, rules), target)
    yield from target.versions_in([value_at(policy, "spec", "paramKind")])


def _in_scale_target(autoscaler: JsonObject, target: Target) -> Iterable[str]:
    return target.versions_in([value_at(autoscaler, "spec", "scaleTargetRef")])


_MIGRATE: Final = "run crdkit versions migrate-storage"
MANAGED_FIELDS: Final = Place(
    "managedFields",
    Scope.CUSTOM_RESOURCES,
    lambda obj, _: entry_versions(obj),
    Action.REPAIR,
    "server-side apply fails",
    f"move its clients to the new version, and {_MIGRATE}",
)
LAST_APPLIED: Final = Place(
    "last-applied annotation",
    Scope.CUSTOM_RESOURCES,
    _in_last_applied,
    Action.REPAIR,
    "kubectl apply keeps a renamed field that the manifest leaves out",
    f"{_MIGRATE}, or else apply the unchanged manifest in the new version",
)
OWNER_REFERENCE: Final = Place(
    "ownerReference",
    Scope.ALL_OBJECTS,
    _in_owner_references,
    Action.REPAIR,
    "the garbage collector does not delete it with its owner",
    f"move the operator to the new version, and {_MIGRATE}",
)
HELM_RELEASE: Final = Place(
    "Helm manifest",
    ("secrets",),
    _in_helm_record,
    Action.REPORT,
    "helm upgrade fails",
    "upgrade the release to a chart that has the new version, while the old one is served",
)
PLACES: Final = (
    MANAGED_FIELDS,
    LAST_APPLIED,
    OWNER_REFERENCE,
    Place(
        "kopf state",
        Scope.CUSTOM_RESOURCES,
        _in_kopf_state,
        Action.REPORT,
        "kopf takes the conversion for an update",
        "run the operator on the new version, which calls its update handlers once with that difference",
    ),
    HELM_RELEASE,
    Place(
        "admission rule",
        (f"validatingwebhookconfigurations.{_ADMISSION}", f"mutatingwebhookconfigurations.{_ADMISSION}"),
        _in_webhooks,
        Action.REPORT,
        "the webhook is no longer called",
        "make the webhook and its rule handle the new version",
    ),
    Place(
        "rule or paramKind",
        tuple(
            f"{kind}admission{plural}.{_ADMISSION}"
            for kind in ("validating", "mutating")
            for plural in ("policies", "policybindings")
        ),
        _in_policy,
        Action.REPORT,
        "the policy applies to other requests, or lacks its parameters",
        "write it for the new version",
    ),
    Place(
        "scaleTargetRef",
        ("scaledobjects.keda.sh",),
        _in_scale_target,
        Action.REPORT,
        "KEDA cannot find the target",
        "name the new version",
    ),
    Place(
        "scaleTargetRef",
        ("horizontalpodautoscalers.autoscaling",),
        _in_scale_target,
        Action.MENTION,
        "the autoscaler still works, since it uses only the group and the kind",
        "name the new version",
    ),
)
