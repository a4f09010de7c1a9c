"""Defaults and validates a Service's dual-stack fields: clusterIPs, ipFamilies and ipFamilyPolicy.

See https://kubernetes.io/docs/concepts/services-networking/dual-stack/#services.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import one_of
from crdkit.apiserver.resources.builtin.field_types.addresses import parse_ip, validate_ip
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, each_unique, struct
from crdkit.apiserver.resources.core.service.spec import HEADLESS, is_headless, uses_cluster_ip

_FAMILIES: Final = ("IPv4", "IPv6")
_LISTS: Final = {"clusterIPs": ("cluster IP", "cluster IPs"), "ipFamilies": ("IP family", "IP families")}
"""The fields with one item per family, and their singular and plural in messages."""
_IPS: Final = SPEC / "clusterIPs"
_POLICY: Final = SPEC / "ipFamilyPolicy"


def resolve_ip_families(spec: JsonObject, old: JsonObject, configured: Sequence[str], scope: Scope) -> list[FieldError]:
    """Fill in ipFamilyPolicy and ipFamilies, or return the errors that prevent it.

    ``old`` is empty on create. ``configured`` lists the cluster's families, the primary one first.
    """
    unchanged = all(spec.get(name) == old.get(name) for name in ("type", *_LISTS))
    policies = {spec.get("ipFamilyPolicy"), old.get("ipFamilyPolicy", "PreferDualStack")}
    # Reconfiguring the cluster must not change a Service that merely prefers dual-stack.
    if not uses_cluster_ip(spec) or (unchanged and policies == {"PreferDualStack"}):
        return []
    unmanaged = spec.get("clusterIP") == HEADLESS and "selector" not in spec
    if unmanaged:
        configured = list(dict.fromkeys([*configured, *_FAMILIES]))
    spec.setdefault("ipFamilyPolicy", old.get("ipFamilyPolicy", "RequireDualStack" if unmanaged else "SingleStack"))
    field_errors = (
        validate_address_fields(spec, old, scope)
        or [*_apply_policy(spec, old), *_infer_families(spec, configured)]
        or [*_validate_configured(spec, configured)]
    )
    families = spec.setdefault("ipFamilies", [configured[0]])
    if spec["ipFamilyPolicy"] != "SingleStack":
        families += [family for family in configured if family not in families]
    return field_errors


def validate_address_fields(spec: JsonObject, old: JsonObject, scope: Scope) -> list[FieldError]:
    """Validate a Service's cluster IPs and IP families, apart from whether the cluster can provide them."""
    return [*_FIELDS(spec, SPEC, scope), *_validate_addresses(spec, old, scope)]


def validate_unchanged_addresses(spec: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Reject a Service update that changes an existing cluster IP or the primary IP family.

    Adding or removing a second IP and family, to switch to or from dual-stack, is allowed.
    """
    if not uses_cluster_ip(spec):
        return
    pairs = zip(spec.get("clusterIPs", ()), old.get("clusterIPs", ()), strict=False)
    for index, (address, previous) in enumerate(pairs):
        if address != previous:
            yield errors.invalid(_IPS.index(index), fmt.strings(spec["clusterIPs"]), "may not change once set")
    families = spec.get("ipFamilies", [])
    old_families = old.get("ipFamilies") or families
    if not is_headless(spec) and not is_headless(old) and families[:1] != old_families[:1]:
        value = error_value("[]core.v1.IPFamily", families, kube)
        yield errors.invalid((SPEC / "ipFamilies").index(0), value, "may not change once set")


def _address_families(spec: JsonObject) -> list[str]:
    return [f"IPv{address.version}" for address in map(parse_ip, spec.get("clusterIPs", ())) if address is not None]


def _validate_primary_ip(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "clusterIP" in spec and "clusterIPs" not in spec:
        yield errors.required(path / "clusterIPs")
    elif (addresses := spec.get("clusterIPs")) and addresses[0] != spec.get("clusterIP"):
        detail = (
            "first value must match `clusterIP`"
            if "clusterIP" in spec
            else "must be empty when `clusterIP` is not specified"
        )
        yield errors.invalid(path / "clusterIPs", fmt.strings(addresses), detail)


def _validate_addresses(spec: JsonObject, old: JsonObject, scope: Scope) -> Iterator[FieldError]:
    addresses = spec.get("clusterIPs", [])
    value, malformed = fmt.strings(addresses), []
    if addresses[:1] == [HEADLESS] != addresses:
        malformed.append(errors.invalid(_IPS, value, "'None' must be the first and only value"))
    for index, address in enumerate(addresses):
        if (index, address) != (0, HEADLESS) and address not in old.get("clusterIPs", ()):
            malformed += validate_ip(address, _IPS.index(index), scope)
    yield from malformed
    if len(addresses) > len(_FAMILIES):
        yield errors.invalid(_IPS, value, "may only hold up to 2 values")
    families = [] if malformed else _address_families(spec)
    if len(families) > len(set(families)) == 1:
        yield errors.invalid(_IPS, value, "may specify no more than one IP for each IP family")
    for index, (actual, declared) in enumerate(zip(families, spec.get("ipFamilies", ()), strict=False)):
        if declared in _FAMILIES and declared != actual:
            detail = f"expected an {declared} value as indicated by `ipFamilies[{index}]`"
            yield errors.invalid(_IPS.index(index), addresses[index], detail)


def _apply_policy(spec: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Enforce a Service's ipFamilyPolicy on the number of its clusterIPs and ipFamilies.

    If an update switches to SingleStack without editing one of these lists, that list is cut to one entry in
    ``spec``. Other conflicts with the policy yield errors.
    """
    policy = spec["ipFamilyPolicy"]
    for name, (singular, plural) in _LISTS.items():
        values = spec.get(name, ())
        if policy != "SingleStack":
            if 0 < len(values) < len(old.get(name, ())):
                yield errors.invalid(_POLICY, policy, f"must be 'SingleStack' to release the secondary {singular}")
        elif values == old.get(name):
            spec[name] = values[:1]
        elif len(values) > 1:
            detail = f"must be 'RequireDualStack' or 'PreferDualStack' when multiple {plural} are specified"
            yield errors.invalid(_POLICY, policy, detail)


def _infer_families(spec: JsonObject, configured: Sequence[str]) -> Iterator[FieldError]:
    declared = len(spec.get("ipFamilies", ()))
    for index, family in enumerate(_address_families(spec)[declared:], declared):
        spec["ipFamilies"] = [*spec.get("ipFamilies", ()), family]
        if family not in configured:
            detail = f"{family} is not configured on this cluster"
            yield errors.invalid(_IPS.index(index), fmt.strings(spec["clusterIPs"]), detail)


def _validate_configured(spec: JsonObject, configured: Sequence[str]) -> Iterator[FieldError]:
    if spec["ipFamilyPolicy"] == "RequireDualStack" and len(configured) == 1:
        yield errors.invalid(_POLICY, "RequireDualStack", "this cluster is not configured for dual-stack services")
    for index, family in enumerate(spec.get("ipFamilies", ())):
        if family not in configured:
            yield errors.invalid((SPEC / "ipFamilies").index(index), family, "not configured on this cluster")


_FIELDS: Final = all_of(
    _validate_primary_ip,
    struct(
        ipFamilies=each_unique(one_of(*_FAMILIES)),
        ipFamilyPolicy=one_of("PreferDualStack", "RequireDualStack", "SingleStack"),
    ),
)
