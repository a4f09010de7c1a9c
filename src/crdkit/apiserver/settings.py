"""The configuration of a server."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.namespaces import DELETION_GRACE_SECONDS
from crdkit.apiserver.http.tls import ServingCertificate
from crdkit.apiserver.trace.trace import Trace
from crdkit.options.declarations import Options
from crdkit.options.syntax import optional_path

if TYPE_CHECKING:
    from crdkit.apiserver.cluster_components import ClusterComponents
    from crdkit.apiserver.endpoints.messages import PathHandler
    from crdkit.apiserver.local_webhooks import LocalWebhooks
    from crdkit.apiserver.trace.lines import Start
    from crdkit.apiserver.webhooks.caller import Caller

LOOPBACK: Final = "127.0.0.1"
SHUTDOWN_GRACE_SECONDS: Final = 30.0


@record(kw_only=True)
class Settings:
    """Everything a server is started with: its ``options``, and what its entry point has prepared or chosen."""

    options: Options
    directory: Path
    """Holds the admin token and the kubeconfig, and the database unless the objects are in memory or in etcd."""
    certificate: ServingCertificate | None
    """The TLS serving certificate, or None to serve plain HTTP."""
    tokens: Mapping[str, User] = field(default_factory=dict)
    """The users of bearer tokens, in addition to those in the token file."""
    kube: KubeVersion = DEFAULT
    """The release to emulate, with its feature gates and optional built-in APIs."""
    components: ClusterComponents | None = None
    """The kubelet, the scheduler and the workload controllers, if the server has any."""
    local_webhooks: LocalWebhooks | None = None
    """The server on this machine that gets the calls for the Services of webhooks."""
    conversion: Caller | None = None
    """Gets the calls of all conversion webhooks, for ``--using``."""
    namespace_grace: float = DELETION_GRACE_SECONDS
    """Seconds before a deleted namespace is emptied."""
    collection_delay: float = 0
    """Seconds before the garbage collector deletes the dependents of a deleted owner."""
    shutdown_timeout: float = SHUTDOWN_GRACE_SECONDS
    """Seconds that requests may take to finish after a signal."""
    trace: Trace | None = None
    """The trace to record in. If this is None, the server creates one only if an option needs it."""
    handlers: Sequence[Callable[[Any, Settings], PathHandler]] = ()
    """The functions that create the handlers of further paths, given the `Server` and these settings."""
    trace_is_part: bool = False
    """Whether the trace file is a private part of a suite's trace, which ``crdkit envtest`` finishes."""
    trace_title: str = ""
    """The title of the section in the trace file. By default it is the working directory, such as a Go package."""

    def start_line(self, title: str) -> Start:
        """Return the first line of a section of a trace file that begins now."""
        from crdkit.apiserver.trace.lines import Start  # noqa: PLC0415 (start-up time)

        return Start(
            time=round(time.time(), 3),
            title=title,
            kube_version=self.kube.release,
            controllers=self.controllers,
            simulate=self.components is not None,
        )

    @property
    def shares_real_cluster(self) -> bool:
        """Whether the server stores its objects in the etcd of a real cluster, as with ``--etcd-shared``."""
        return self.options["etcd_shared"]

    @property
    def controllers(self) -> bool:
        """Whether the built-in controllers run. By default, that is left to a real cluster if there is one."""
        chosen = self.options["controllers"]
        return not self.shares_real_cluster if chosen is None else chosen

    @property
    def client_ca_file(self) -> Path | None:
        """The CA bundle that verifies client certificates."""
        return optional_path(self.options["client_ca_file"])

    @property
    def request_header(self) -> RequestHeaderConfig:
        """How to recognize the user of a front proxy."""
        return RequestHeaderConfig(
            client_ca_file=optional_path(self.options["requestheader_client_ca_file"]),
            allowed_names=tuple(self.options["requestheader_allowed_names"]),
            username_headers=tuple(self.options["requestheader_username_headers"]),
            uid_headers=tuple(self.options["requestheader_uid_headers"]),
            group_headers=tuple(self.options["requestheader_group_headers"]),
            extra_headers_prefix=tuple(self.options["requestheader_extra_headers_prefix"]),
        )
