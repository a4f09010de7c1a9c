"""The Node authorizer. See https://kubernetes.io/docs/reference/access-authn-authz/node/."""

from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, is_turned_off
from crdkit.apiserver.auth import selectors
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import ALLOWED, NO_OPINION, Decision, Permissions
from crdkit.apiserver.auth.authorizers.node_relations import is_related
from crdkit.apiserver.auth.rule_resolver import RoleNotFound, RuleResolver
from crdkit.apiserver.auth.rules import allows
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.storage.cache import Cache

_PREFIX: Final = "system:node:"
_ANY: Final = "any"
_RELATED: Final = "related"
"""The object belongs to the node, or one of the node's pods uses it."""
_SELECTED: Final = "selected"
"""The object is related, or a field selector limits the request to the node's objects."""
_OWN: Final = "own"
"""The object has the node's name."""
_READS: Final = dict.fromkeys(("get", "list", "watch"), _RELATED)
_GET: Final = {"get": _RELATED}
_CREATE: Final = {"create": _ANY}
_STATUS: Final = dict.fromkeys(("update", "patch"), _ANY)
_LISTS: Final = dict.fromkeys(("list", "watch"), _SELECTED)
_NAMED: Final = {**_CREATE, **dict.fromkeys(("get", "update", "patch", "delete"), _OWN)}
_ACCESS: Final[dict[tuple[str, str], dict[str, dict[str, str]]]] = {
    ("", "secrets"): {"": _READS},
    ("", "configmaps"): {"": _READS},
    ("", "persistentvolumeclaims"): {"": _GET, "status": dict.fromkeys(_STATUS, _RELATED)},
    ("", "persistentvolumes"): {"": _GET},
    ("", "serviceaccounts"): {"": _GET, "token": {"create": _RELATED}},
    ("", "nodes"): {"": {**_CREATE, **_STATUS, **dict.fromkeys(_READS, _OWN)}, "status": _STATUS},
    ("", "pods"): {"": {**_CREATE, "delete": _ANY, **_GET, **_LISTS}, "status": _STATUS, "eviction": _CREATE},
    ("coordination.k8s.io", "leases"): {"": _NAMED},
    ("storage.k8s.io", "csinodes"): {"": _NAMED},
    ("storage.k8s.io", "volumeattachments"): {"": _GET},
    ("resource.k8s.io", "resourceclaims"): {"": _GET},
    ("resource.k8s.io", "resourceslices"): {
        "": {**dict.fromkeys(_NAMED, _RELATED), **_CREATE, "deletecollection": _SELECTED, **_LISTS}
    },
    ("certificates.k8s.io", "podcertificaterequests"): {"": {**_CREATE, **_GET, **_LISTS}},
}
"""Which objects a node may use, by resource, subresource and verb. For other resources, ``system:node`` decides."""


class NodeAuthorizer:
    """Lets the user ``system:node:NAME`` in the group ``system:nodes`` make the requests of that node's kubelet."""

    def __init__(self, cache: Cache, rules: RuleResolver, kube: KubeVersion) -> None:
        self._cache, self._rules, self._kube = cache, rules, kube

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Allow a request that a kubelet needs, and have no opinion on any other."""
        if not _is_node(user):
            return NO_OPINION
        if not (node := user.name.removeprefix(_PREFIX)):
            return Decision(False, f"unknown node for user {fmt.quote(user.name)}")
        if not request.is_resource or (access := _ACCESS.get((request.group, request.resource))) is None:
            with suppress(RoleNotFound):
                if any(allows(rule, request) for rule in self._rules.role_rules("ClusterRole", "system:node", "")):
                    return ALLOWED
            return NO_OPINION
        scope = access.get(request.subresource, {}).get(request.verb)
        if scope is None or not self._is_enabled(request):
            return Decision(False, f"a node cannot {request.verb} this resource")
        return self._within(scope, node, request)

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return no rules, since those of a node depend on its pods."""
        if _is_node(user):
            return Permissions((), "node authorizer does not support user rule resolution", incomplete=True)
        return Permissions(())

    def _is_enabled(self, request: RequestAttributes) -> bool:
        if request.resource == "leases":
            return request.namespace == "kube-node-lease"
        if (request.resource, request.subresource) == ("serviceaccounts", ""):
            gates = ("KubeletServiceAccountTokenForCredentialProviders", "PodCertificateRequest")
            return any(is_enabled(gate, self._kube) for gate in gates)
        return True

    def _within(self, scope: str, node: str, request: RequestAttributes) -> Decision:
        reads_all = request.resource in ("nodes", "pods") and is_turned_off("AuthorizeNodeWithSelectors", self._kube)
        if scope == _ANY or reads_all:
            return ALLOWED
        if scope == _OWN:
            return ALLOWED if request.name == node else Decision(False, f"node '{node}' can use only its own object")
        on_node = {"key": "spec.nodeName", "operator": "In", "values": [node]}
        if scope == _SELECTED and on_node in selectors.requirements(request, self._kube)["fieldSelector"]:
            return ALLOWED
        if not request.name:
            return Decision(False, "No Object name found")
        if is_related(self._cache, node, request):
            return ALLOWED
        return Decision(False, f"no relationship found between node '{node}' and this object")


def _is_node(user: User) -> bool:
    return user.name.startswith(_PREFIX) and "system:nodes" in user.groups
