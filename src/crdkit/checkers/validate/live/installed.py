"""Finds the Helm release of a chart in a cluster, so that the chart is rendered with that release's name.

Most charts put that name into the names of their objects. With a made-up one, an upgrade would look like an install.
"""

from collections.abc import Iterable
from http import HTTPStatus
from typing import Final

from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE
from crdkit.checkers.validate import releases
from crdkit.checkers.validate.live.connection import LiveCluster
from crdkit.checkers.validate.releases import ReleaseKey

_RECORDS: Final = "owner=helm,status in (deployed,failed)"


class InstalledReleases:
    """The releases in a ``namespace`` of a cluster, which are read when they are first needed.

    If ``namespace`` is "", a chart without a release in ``default`` is looked for in all namespaces. Each release that
    is chosen is named in ``notices``.
    """

    def __init__(self, cluster: LiveCluster, namespace: str, notices: set[str]) -> None:
        self._cluster = cluster
        self._namespaces = [namespace] if namespace else [DEFAULT_NAMESPACE, ""]
        self._notices = notices
        self._by_namespace: dict[str, dict[str, set[ReleaseKey]]] = {}

    def flags_for(self, chart: str) -> list[str]:
        """Return the flags that select the release of a chart, if there is one. Raises `NoInput` for several."""
        found = self._find(chart)
        if not found:
            return []
        if len(found) > 1:
            listed = abbreviate([f"{key.namespace}/{key.name}" for key in found])
            advice = "choose one with --helm-option=--name-template=NAME and --helm-option=--namespace=NAMESPACE"
            raise NoInput(f"the cluster has several releases of this chart ({listed}); {advice}")
        namespace, name = found[0]
        self._notices.add(f"The chart {chart} is checked as an upgrade of the release {namespace}/{name}")
        return [f"--name-template={name}", f"--namespace={namespace}"]

    def _find(self, chart: str) -> list[ReleaseKey]:
        for namespace in self._namespaces:
            if namespace not in self._by_namespace:
                self._by_namespace[namespace] = _by_chart(self._records(namespace))
            if found := self._by_namespace[namespace].get(chart):
                return sorted(found)
        return []

    def _records(self, namespace: str) -> list[JsonObject]:
        """Return the Secrets in which Helm records its releases, or none if the user may not list them."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        if namespace and names.dns1123_label(namespace):  # No namespace has such a name.
            return []
        path = f"/api/v1/namespaces/{namespace}/secrets" if namespace else "/api/v1/secrets"
        try:
            return list(filter(releases.is_record, self._cluster.client.list(path, labelSelector=_RECORDS)))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            return []  # The objects that have a made-up name then count as checked only in part.


def _by_chart(records: Iterable[JsonObject]) -> dict[str, set[ReleaseKey]]:
    """Return the releases in some of Helm's Secrets, by the name of their chart."""
    found: dict[str, set[ReleaseKey]] = {}
    for revision in filter(None, map(releases.decode, records)):
        key = ReleaseKey(string_at(revision, "namespace"), string_at(revision, "name"))
        if not (names.dns1123_label(key.namespace) or names.dns1123_subdomain(key.name)):  # They become flags.
            found.setdefault(string_at(revision, "chart", "metadata", "name"), set()).add(key)
    return found
