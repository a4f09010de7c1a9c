"""Defines `PluginContext`, which gives admission plugins the authorizer, the webhook client and other dependencies."""

from collections.abc import Mapping
from typing import Any

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.admission.namespaces import Namespaces
from crdkit.apiserver.admission.params import ParamSource
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.webhooks.caller import Caller


@record
class PluginContext:
    """The dependencies shared by all admission plugins of one server."""

    kube: KubeVersion
    caller: Caller
    authorizer: Authorizer
    namespaces: Namespaces
    params: ParamSource
    has_local_webhooks: bool
    settings: Mapping[str, Any]
    """The settings of each plugin in the configuration file."""
