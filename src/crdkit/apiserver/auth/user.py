"""User identities and the well-known users and groups."""

from collections.abc import Mapping
from dataclasses import field, replace
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names

MASTERS: Final = "system:masters"
KUBEADM_ADMINS: Final = "kubeadm:cluster-admins"
"""The group of the administrator of a cluster from kubeadm or kind, which bind it to the ClusterRole cluster-admin."""
AUTHENTICATED: Final = "system:authenticated"
UNAUTHENTICATED: Final = "system:unauthenticated"
_SERVICE_ACCOUNT_PREFIX: Final = "system:serviceaccount:"


@record
class User:
    """An identity established by authentication, like Kubernetes' UserInfo."""

    name: str = ""
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def with_group(self, group: str) -> User:
        """Return a user like this one whose groups also include ``group``."""
        return self if group in self.groups else replace(self, groups=(*self.groups, group))

    def to_user_info(self) -> JsonObject:
        """Return this user as the JSON of an authentication.k8s.io UserInfo. Empty fields are included."""
        extra = {name: list(values) for name, values in self.extra.items()}
        return {"username": self.name, "uid": self.uid, "groups": list(self.groups), "extra": extra}


API_SERVER: Final = User("system:apiserver", (MASTERS,))
ANONYMOUS: Final = User("system:anonymous", (UNAUTHENTICATED,))


def service_account_user(namespace: str, name: str) -> User:
    """Return the user of a ServiceAccount, without the ``system:authenticated`` group."""
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}")
    return User(f"{_SERVICE_ACCOUNT_PREFIX}{namespace}:{name}", groups)


def split_service_account(username: str) -> tuple[str, str] | None:
    """Return the namespace and name in a ServiceAccount's user name, or None for any other user."""
    if not username.startswith(_SERVICE_ACCOUNT_PREFIX):
        return None
    namespace, _, name = username.removeprefix(_SERVICE_ACCOUNT_PREFIX).partition(":")
    return None if names.dns1123_label(namespace) or names.dns1123_subdomain(name) else (namespace, name)
