"""Audit policies, which choose the requests to log and the level of detail (``--audit-policy-file``).

See https://kubernetes.io/docs/reference/config-api/apiserver-audit.v1/#audit-k8s-io-v1-Policy.
"""

from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rules import matches_url
from crdkit.apiserver.auth.user import User

_STAGES: Final = [("RequestReceived", "ResponseStarted", "ResponseComplete", "Panic")]
_OMISSIONS: Final = {"omitStages": _STAGES, "omitManagedFields": bool}
_RULE: Final = {
    "level": ("None", "Metadata", "Request", "RequestResponse"),
    "resources": [{"group": str, "resources": [str], "resourceNames": [str]}],
    **{name: [str] for name in ("users", "userGroups", "verbs", "namespaces", "nonResourceURLs")},
    **_OMISSIONS,
}
_POLICY: Final = {"apiVersion": ("audit.k8s.io/v1",), "kind": ("Policy",), "rules": [_RULE], **_OMISSIONS}
"""The shape of a policy. A tuple lists the allowed values, and a list holds the shape of its items."""


class AuditConfig(NamedTuple):
    """The audit settings that apply to one request."""

    level: str
    omit_stages: tuple[str, ...] = ()
    omit_managed_fields: bool = False


class AuditPolicy:
    """An ``audit.k8s.io/v1`` Policy. Raises `ValueError` if it is invalid. Unknown fields are ignored."""

    def __init__(self, policy: Json) -> None:
        _check_shape(policy, _POLICY, "policy")
        if not policy or not all(policy.get(name) for name in ("apiVersion", "kind", "rules")):
            raise ValueError("an audit policy needs an apiVersion, a kind and at least one rule")
        for index, rule in enumerate(policy["rules"]):
            if problem := _rule_problem(rule):
                raise ValueError(f"policy.rules[{index}]: {problem}")
        self._policy: JsonObject = policy

    @classmethod
    def load(cls, path: Path) -> AuditPolicy:
        """Read a policy from a YAML or JSON file. Raises `OSError` or `ValueError`."""
        return cls(yaml.decode(path.read_bytes())[0])

    def config_for(self, user: User | None, request: RequestAttributes) -> AuditConfig:
        """Apply the first rule that matches a request. ``user`` is None if authentication failed."""
        rule = next((rule for rule in self._policy["rules"] if _matches(rule, user, request)), None)
        if rule is None:
            return AuditConfig("None")
        stages = (*(self._policy.get("omitStages") or ()), *(rule.get("omitStages") or ()))
        source = self._policy if rule.get("omitManagedFields") is None else rule
        return AuditConfig(rule["level"], stages, bool(source.get("omitManagedFields")))


def _check_shape(value: Json, shape: object, path: str) -> None:
    if isinstance(shape, tuple):
        if value not in shape:
            raise ValueError(f"{path}: must be one of {', '.join(shape)}")
    elif not isinstance(value, shape if isinstance(shape, type) else type(shape)):
        raise ValueError(f"{path}: has the wrong type")  # noqa: TRY004 (bad input, not a bug)
    elif isinstance(shape, list) and isinstance(value, list):
        for index, item in enumerate(value):
            _check_shape(item, shape[0], f"{path}[{index}]")
    elif isinstance(shape, dict) and isinstance(value, dict):
        for name in filter(lambda name: value.get(name) is not None, shape):
            _check_shape(value[name], shape[name], f"{path}.{name}")


def _rule_problem(rule: JsonObject) -> str:
    urls, resources = rule.get("nonResourceURLs") or (), rule.get("resources") or ()
    if not rule.get("level"):
        return "level is required"
    if urls and (resources or rule.get("namespaces")):
        return "rules cannot apply to both regular resources and non-resource URLs"
    if any(url != "*" and (not url.startswith("/") or "*" in url[:-1]) for url in urls):
        return "a non-resource URL must begin with '/', and may have '*' only at its end"
    if any(entry.get("resourceNames") and not entry.get("resources") for entry in resources):
        return "using resourceNames requires at least one resource"
    if any(
        entry.get("group") not in (None, "", "*") and names.dns1123_subdomain(entry["group"]) for entry in resources
    ):
        return "an API group must be a DNS subdomain"
    return ""


def _matches(rule: JsonObject, user: User | None, request: RequestAttributes) -> bool:
    values = {
        "users": [user.name] if user else [],
        "userGroups": user.groups if user else [],
        "verbs": [request.verb],
        "namespaces": [request.namespace] if request.is_resource else [],
    }
    if any(rule.get(name) and set(rule[name]).isdisjoint(actual) for name, actual in values.items()):
        return False
    if urls := rule.get("nonResourceURLs"):
        return not request.is_resource and matches_url(urls, request.path)
    resources = rule.get("resources")
    return not resources or (request.is_resource and any(_matches_resource(entry, request) for entry in resources))


def _matches_resource(selector: JsonObject, request: RequestAttributes) -> bool:
    resource, subresource = request.resource, request.subresource
    patterns = {
        "*",
        f"{resource}/*",
        *((f"{resource}/{subresource}", f"*/{subresource}") if subresource else [resource]),
    }
    return (
        (selector.get("group") or "") in (request.group, "*")
        and not patterns.isdisjoint(selector.get("resources") or ["*"])
        and request.name in (selector.get("resourceNames") or [request.name])
    )
