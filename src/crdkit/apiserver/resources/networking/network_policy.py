"""Defaults, validation, warnings and table columns for NetworkPolicies (networking.k8s.io/v1)."""

from collections.abc import Collection, Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import LABEL_SELECTOR, invalid_if, one_of
from crdkit.apiserver.resources.builtin.declarative import declared_required
from crdkit.apiserver.resources.builtin.field_types.addresses import validate_port
from crdkit.apiserver.resources.builtin.field_types.cidrs import cidr_warnings, parse_cidr, validate_cidr
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Scope, each, first_failure, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import twice_before

_PEER_FIELDS: Final = {"ingress": "from", "egress": "to"}
_POLICY_TYPES: Final = ("Ingress", "Egress")


@record(frozen=False)
class _PolicyScope(Scope):
    stored_cidrs: Collection[str] = ()
    """The CIDRs of the old object, which an earlier release may have accepted."""


def _cidrs(spec: JsonObject) -> Iterator[tuple[str, FieldPath]]:
    for direction, name in _PEER_FIELDS.items():
        for rule, rule_path in items(spec, direction, SPEC):
            for peer, path in items(rule, name, rule_path):
                if block := peer.get("ipBlock"):
                    yield block["cidr"], path / "ipBlock" / "cidr"
                    yield from items(block, "except", path / "ipBlock")


def _validate_cidr(string: str, path: FieldPath, scope: _PolicyScope) -> Iterable[FieldError]:
    return () if string in scope.stored_cidrs else validate_cidr(string, path, scope)


def _validate_exceptions(block: JsonObject, path: FieldPath, scope: _PolicyScope) -> Iterator[FieldError]:
    if (outer := parse_cidr(block["cidr"])) is None:
        return
    for index, string in enumerate(block.get("except", ())):
        item_path, inner = (path / "except").index(index), parse_cidr(string)
        yield from _validate_cidr(string, item_path, scope)
        if inner and (inner.ip not in outer.network or inner.network.prefixlen <= outer.network.prefixlen):
            yield errors.invalid(item_path, string, "must be a strict subset of `cidr`")


def _validate_peer_kind(peer: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not peer:
        yield errors.required(path, "must specify a peer")
    elif "ipBlock" in peer and len(peer) > 1:
        yield errors.forbidden(path, "may not specify both ipBlock and another peer")


def _validate_end_port(port: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    first, last, path = port.get("port"), port.get("endPort"), path / "endPort"
    if last is None:
        return
    if not isinstance(first, int):
        reason = "not specified" if first is None else "non-numeric"
        yield errors.invalid(path, last, f"may not be specified when `port` is {reason}")
        return
    if last < first:
        shown = last if scope.kube.has(Feature.END_PORT_ERROR_VALUE) else first
        yield errors.invalid(path, shown, "must be greater than or equal to `port`")
    yield from validate_port(last, path, scope)


_IP_BLOCK: Final = struct(_validate_exceptions, cidr=declared_required(_validate_cidr))
_PEER: Final = struct(
    _validate_peer_kind, podSelector=LABEL_SELECTOR, namespaceSelector=LABEL_SELECTOR, ipBlock=_IP_BLOCK
)
_PORT: Final = struct(_validate_end_port, protocol=one_of("TCP", "UDP", "SCTP"), port=validate_port)
_RULE: Final = struct(ports=each(_PORT), **dict.fromkeys(_PEER_FIELDS.values(), each(_PEER)))
_AT_MOST_BOTH_TYPES: Final = invalid_if(
    lambda types: len(types) > len(_POLICY_TYPES),
    "may not specify more than two policyTypes",
    "[]networking.v1.PolicyType",
)
_SPEC: Final = struct(
    podSelector=LABEL_SELECTOR,
    ingress=each(_RULE),
    egress=each(_RULE),
    policyTypes=first_failure(_AT_MOST_BOTH_TYPES, each(one_of(*_POLICY_TYPES))),
)


class NetworkPolicyStrategy(BuiltinStrategy):
    """Defaults and validates NetworkPolicies, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    metadata_rules = CORE_METADATA_RULES
    always_keeps_empty_values = True
    table_columns = (
        NAME_COLUMN,
        column(
            "Pod-Selector",
            "The pods that the policy applies to.",
            lambda obj: structured_selectors.to_string(obj["spec"]["podSelector"]) or "<none>",
        ),
        AGE_COLUMN,
    )

    @override
    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        return bool(new["spec"] != old["spec"])

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        spec = obj["spec"]
        if not spec.get("policyTypes"):
            spec["policyTypes"] = ["Ingress", "Egress"] if spec.get("egress") else ["Ingress"]
        for rule in (*spec.get("ingress", ()), *spec.get("egress", ())):
            for port in rule.get("ports", ()):
                port.setdefault("protocol", "TCP")

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return _SPEC(obj["spec"], SPEC, _PolicyScope(self.kube))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        found = _SPEC(new["spec"], SPEC, _PolicyScope(self.kube, dict(_cidrs(old["spec"]))))
        return twice_before(Feature.POLICY_UPDATE_VALIDATED_ONCE, found, self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        for cidr, path in _cidrs(new["spec"]):
            yield from cidr_warnings(cidr, path)
