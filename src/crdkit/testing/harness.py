"""The interface through which `crdkit.explore` uses a test server, besides the names that `crdkit.testing` exports.

That package imports nothing else from this one but `crdkit.testing.traces`, whose functions read traces and need no
server. Users do not get these names, so they may change.
"""

from crdkit.testing.backend import Backend, CallBack
from crdkit.testing.installation.installer import HookFailure, Installer, Problem, split_by_crd
from crdkit.testing.installation.order import WORKLOADS, by_kind, is_crd, is_webhook_configuration, partition
from crdkit.testing.installation.steps import Apply, Step, documents_in
from crdkit.testing.manifests import read as read_manifests
from crdkit.testing.monitor import Monitor, MonitoredServer
from crdkit.testing.server import backend_of
from crdkit.testing.waiting import unmet_reason

__all__ = [
    "WORKLOADS",
    "Apply",
    "Backend",
    "CallBack",
    "HookFailure",
    "Installer",
    "Monitor",
    "MonitoredServer",
    "Problem",
    "Step",
    "backend_of",
    "by_kind",
    "documents_in",
    "is_crd",
    "is_webhook_configuration",
    "partition",
    "read_manifests",
    "split_by_crd",
    "unmet_reason",
]
