"""What all verbs share: the cache they read and write, the version they imitate, and who else has a say in a write."""

from __future__ import annotations

from dataclasses import field

from crdkit.admission.admission import Admission
from crdkit.auth.access_control import AccessControl
from crdkit.meta.records import record
from crdkit.meta.version import KubeVersion
from crdkit.registry.encoding.list_cache import ListCache
from crdkit.registry.encoding.watch_events import EventCache
from crdkit.resources.admission_plugins.namespace_lifecycle import NamespaceLifecycle
from crdkit.storage.cache import Cache


@record(frozen=False)
class Store:
    """The verbs' surroundings, the same for every request."""

    cache: Cache
    kube: KubeVersion
    namespaces: NamespaceLifecycle
    lists: ListCache
    events: EventCache
    admission: Admission
    access_control: AccessControl = field(default_factory=AccessControl)
