"""Finds the Helm release of a chart in a cluster, so that the chart is rendered with that release's name.

Most charts put that name into the names of their objects. With a made-up one, an upgrade would look like an install.
"""

from functools import cached_property
from http import HTTPStatus
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.options import InstalledRelease
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.render.helm.records import is_record
from crdkit.checkers.validate import releases
from crdkit.checkers.validate.live.connection import LiveCluster

_RECORDS: Final = f"owner=helm,status in (deployed,failed,uninstalled,{','.join(releases.PENDING)})"
"""Selects every record that can be a release's last. An earlier one may have stayed pending."""


class InstalledReleases:
    """The releases in a ``namespace`` of a cluster, as ``helm list`` shows them. They are read when first needed.

    ``name`` is the release that the user has chosen, if any. What is found for each chart is added to ``notices``.
    """

    def __init__(self, cluster: LiveCluster, namespace: str, name: str, notices: set[str]) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._name = name
        self._notices = notices

    def find(self, chart: str) -> InstalledRelease | None:
        """Return the release that a chart would upgrade, if there is one.

        Raises `NoInput` if there are several, or if Helm would not upgrade the release at present.
        """
        of_chart = sorted(name for name, revision in self._revisions.items() if releases.chart_of(revision) == chart)
        if not self._name and len(of_chart) > 1:
            advice = "choose one with --helm-option=--name-template=NAME"
            raise NoInput(f"the cluster has several releases of this chart ({abbreviate(of_chart)}); {advice}")
        chosen = self._name or next(iter(of_chart), "")
        if revision := self._revisions.get(chosen):
            if (status := string_at(revision, "info", "status")) in releases.PENDING:
                advice = "wait for that operation, or if it was interrupted, roll back or uninstall the release"
                raise NoInput(
                    f"the release {self._namespace}/{chosen} is {status}, so Helm rejects an upgrade; {advice}"
                )
            self._notices.add(f"The chart {chart} is checked as an upgrade of the release {self._namespace}/{chosen}")
            return InstalledRelease(chosen, has_values=bool(revision.get("config")))
        if of_chart:
            others = f"not as an upgrade of {abbreviate(of_chart)}"
            self._notices.add(f"The chart {chart} is checked as an install of the new release {chosen}, {others}")
        return None

    @cached_property
    def _revisions(self) -> dict[str, JsonObject]:
        """The pending revision of each release, or else the one from which Helm would upgrade it, by its name."""
        found = {}
        by_name = grouped(self._records(), lambda record: string_at(record, "metadata", "labels", "name"))
        for name, records in by_name.items():
            key = releases.ReleaseKey(self._namespace, name)
            revision = releases.pending_revision(records) or releases.current_revision(key, records)
            if revision and not names.dns1123_subdomain(name):  # It becomes a flag, which Helm runs as a template.
                found[name] = revision
        return found

    def _records(self) -> list[JsonObject]:
        """Return the Secrets in which Helm records its releases, or none if the user may not list them."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        if names.dns1123_label(self._namespace):  # No namespace has such a name.
            return []
        path = f"/api/v1/namespaces/{self._namespace}/secrets"
        try:
            return list(filter(is_record, self._cluster.client.list(path, labelSelector=_RECORDS)))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            return []  # The objects that have a made-up name then count as checked only in part.
