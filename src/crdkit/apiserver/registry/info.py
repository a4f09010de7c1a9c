"""The names and storage keys of a served resource."""

from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.options.declarations import Options
from crdkit.options.values import DEFAULT_OPTIONS

ALL_VERBS: Final = ("delete", "deletecollection", "get", "list", "patch", "create", "update", "watch")


@record(kw_only=True)
class ResourceInfo:
    """The names, scope, verbs and storage location of one API version of a resource, such as apps/v1 deployments."""

    kube: KubeVersion
    group: str
    version: str
    plural: str
    kind: str
    list_kind: str
    namespaced: bool
    prefix: str
    """The storage key prefix, such as ``/registry/secrets/``. Empty for kinds that are not stored."""
    stored_api_version: str
    verbs: tuple[str, ...] = ALL_VERBS
    go_package: str = ""
    """The package of kube-apiserver's internal type, which some errors name. Empty for custom resources."""
    cluster_options: Options = field(default_factory=lambda: DEFAULT_OPTIONS, hash=False, repr=False)

    api_version: str = field(init=False)
    """The apiVersion of the served objects."""
    typed: bool = field(init=False)
    """Whether this is a built-in kind, which kube-apiserver holds as Go structs instead of unstructured maps."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "api_version", f"{self.group}/{self.version}" if self.group else self.version)
        object.__setattr__(self, "typed", bool(self.go_package))

    @property
    def group_resource(self) -> GroupResource:
        """The API group and plural name, which error messages print as, for example, ``deployments.apps``."""
        return GroupResource(self.group, self.plural)

    def key(self, namespace: str, name: str) -> str:
        """Return the storage key of an object, such as ``/registry/pods/default/web``."""
        return f"{self.prefix}{namespace}/{name}" if self.namespaced else self.prefix + name

    def split_key(self, key: str) -> tuple[str, str]:
        """Return the namespace and name in a key such as ``/registry/pods/default/web``. The namespace may be empty."""
        namespace, _, name = key[len(self.prefix) :].rpartition("/")
        return namespace, name
