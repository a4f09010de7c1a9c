"""Defines `PluginContext`, which gives admission plugins the authorizer, the webhook client and other dependencies."""

from __future__ import annotations

from crdkit.admission.namespaces import Namespaces
from crdkit.admission.params import ParamSource
from crdkit.auth.authorization import Authorizer
from crdkit.meta.records import record
from crdkit.meta.version import KubeVersion
from crdkit.webhooks.caller import Caller


@record
class PluginContext:
    """The dependencies shared by all admission plugins of one server."""

    kube: KubeVersion
    caller: Caller
    authorizer: Authorizer
    namespaces: Namespaces
    params: ParamSource
