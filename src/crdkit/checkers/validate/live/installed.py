"""Finds the Helm release of a chart in a cluster, so that the chart is rendered with that release's name.

Most charts put that name into the names of their objects. With a made-up one, an upgrade would look like an install.
"""

from functools import cached_property
from http import HTTPStatus
from typing import Final

from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.validate import releases
from crdkit.checkers.validate.live.connection import LiveCluster

_RECORDS: Final = "owner=helm,status in (deployed,failed)"


class InstalledReleases:
    """The releases in a ``namespace`` of a cluster, as ``helm list`` shows them. They are read when first needed.

    Each release that is chosen is named in ``notices``.
    """

    def __init__(self, cluster: LiveCluster, namespace: str, notices: set[str]) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._notices = notices

    def flags_for(self, chart: str) -> list[str]:
        """Return the flags that select the release of a chart, if there is one. Raises `NoInput` for several."""
        found = sorted(self._names_by_chart.get(chart, ()))
        if not found:
            return []
        if len(found) > 1:
            advice = "choose one with --helm-option=--name-template=NAME"
            raise NoInput(f"the cluster has several releases of this chart ({abbreviate(found)}); {advice}")
        self._notices.add(f"The chart {chart} is checked as an upgrade of the release {self._namespace}/{found[0]}")
        return [f"--name-template={found[0]}"]

    @cached_property
    def _names_by_chart(self) -> dict[str, set[str]]:
        """The names of the releases, by the name of their chart."""
        found: dict[str, set[str]] = {}
        for revision in filter(None, map(releases.decode, self._records())):
            name = string_at(revision, "name")
            if not names.dns1123_subdomain(name):  # It becomes a flag, whose value Helm runs as a template.
                found.setdefault(string_at(revision, "chart", "metadata", "name"), set()).add(name)
        return found

    def _records(self) -> list[JsonObject]:
        """Return the Secrets in which Helm records its releases, or none if the user may not list them."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        if names.dns1123_label(self._namespace):  # No namespace has such a name.
            return []
        path = f"/api/v1/namespaces/{self._namespace}/secrets"
        try:
            return list(filter(releases.is_record, self._cluster.client.list(path, labelSelector=_RECORDS)))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            return []  # The objects that have a made-up name then count as checked only in part.
