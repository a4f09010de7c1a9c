"""The configuration of a server."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import field
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.aggregation.client import ClientCertificate
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.namespaces import DELETION_GRACE_SECONDS
from crdkit.apiserver.http.tls import ServingCertificate
from crdkit.apiserver.registry.cluster_options import DEFAULT_OPTIONS, ClusterOptions
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.trace.trace import Trace
from crdkit.apiserver.webhooks.services import ServiceResolver

if TYPE_CHECKING:
    from crdkit.apiserver.cluster_components import ClusterComponents
    from crdkit.apiserver.observability.audit_policy import AuditPolicy

LOOPBACK: Final = "127.0.0.1"
SHUTDOWN_GRACE_SECONDS: Final = 30.0
DEFAULT_EVENT_TTL: Final = 3600.0


@record(kw_only=True)
class Settings:
    """Everything a server is started with. Most fields correspond to an option of ``crdkit serve``."""

    directory: Path
    """Holds the admin token and the kubeconfig, and the database unless ``in_memory`` or ``etcd`` is set."""
    shared_directory: bool = False
    """Whether another server uses the directory. If so, the port is added to the name of the kubeconfig."""
    host: str = LOOPBACK
    port: int = 6443
    certificate: ServingCertificate | None
    """The TLS serving certificate, or None to serve plain HTTP."""
    client_ca_file: Path | None = None
    proxy_client_certificate: ClientCertificate | None = None
    """The certificate for extension API servers. One is generated unless this or ``request_header`` is given."""
    request_header: RequestHeaderConfig = field(default_factory=RequestHeaderConfig)
    tokens: Mapping[str, User] = field(default_factory=dict)
    rbac: bool = True
    """Whether requests are authorized with RBAC. If False, every request is allowed."""
    in_memory: bool = False
    fsync: bool = True
    """Whether SQLite flushes each write to disk."""
    etcd: EtcdSettings | None = None
    event_ttl: float = DEFAULT_EVENT_TTL
    """Seconds after its last write at which an Event is deleted; 0 keeps Events forever."""
    kube: KubeVersion = DEFAULT
    """Enables or disables optional built-in APIs."""
    cluster: ClusterOptions = DEFAULT_OPTIONS
    controllers: bool = True
    components: ClusterComponents | None = None
    """The kubelet, the scheduler and the workload controllers, if the server has any."""
    publish_root_ca: bool = True
    namespace_grace: float = DELETION_GRACE_SECONDS
    """Seconds before a deleted namespace is emptied."""
    collection_delay: float = 0
    """Seconds before the garbage collector deletes the dependents of a deleted owner."""
    services: ServiceResolver = field(default_factory=ServiceResolver)
    """Maps the Services that webhooks and APIServices refer to onto addresses."""
    shutdown_timeout: float = SHUTDOWN_GRACE_SECONDS
    """Seconds that requests may take to finish after a signal."""
    fault_injection: bool = False
    """Whether to let administrators inject faults, and read the requests in the trace."""
    trace: Trace | None = None
    """The trace to record in. If this is None, the server creates one only if another setting needs it."""
    trace_file: Path | None = None
    trace_is_draft: bool = False
    """Whether another process reads ``trace_file``, and hides the secrets in it, as ``crdkit envtest`` does."""
    access_log: bool = False
    audit_log: Path | None = None
    audit_policy: AuditPolicy | None = None

    def describe_section(self, title: str) -> JsonObject:
        """Return the fields of a section of a trace file that begins now."""
        return {
            "title": title,
            "time": round(time.time(), 3),
            "kubeVersion": self.kube.release,
            "controllers": self.controllers,
            "simulate": self.components is not None,
        }

    @property
    def shares_real_cluster(self) -> bool:
        """Whether the server stores its objects in the etcd of a real cluster, as with ``--etcd-shared``."""
        return self.etcd is not None and not self.etcd.compacts
