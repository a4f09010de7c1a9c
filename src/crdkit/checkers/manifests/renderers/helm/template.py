"""Runs ``helm template`` for one release of a chart, and decides whether a failure is the release's fault."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Callable, Container, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests import causes, documents, variables
from crdkit.checkers.manifests.documents import Document, DocumentError
from crdkit.checkers.manifests.identity import builtin_groups, defined_kind, group_kind, object_key, served_versions
from crdkit.checkers.manifests.origin import Substitution
from crdkit.checkers.manifests.renderers import programs
from crdkit.checkers.manifests.renderers.base import Incomplete
from crdkit.checkers.manifests.renderers.helm import schemas as chart_schemas
from crdkit.checkers.manifests.renderers.helm.charts import CHART, Chart
from crdkit.checkers.manifests.tree import Tree

ONLY_AS_INSTALL: Final = "rendered as an install, not an upgrade"
_SOURCE: Final = re.compile(rb"^# Source: [^/\n]+/(.+?)\r?$", re.MULTILINE)
_API_NAME: Final = re.compile(rb'"(([a-z0-9-]++(?>\.[a-z0-9-]++)++)/v[0-9][\w/]*+)')
_LOOKUP: Final = re.compile(rb"\blookup(?=\s++[\"$.(])")
_FOUND: Final = b'coalesce (dict "metadata" (dict "name" "a") "data" dict "spec" dict "status" dict "items" list)'
"""Takes the place of ``lookup``, accepts its arguments, and returns an object."""
_UPGRADE: Final = re.compile(rb"\.Release\.(?:IsUpgrade|IsInstall|Revision)\b")
_REVISION: Final = re.compile(rb"(?<![\w$.)])[\w$.]*+(?<=\.Release\.Revision)")
_LACKS_DEPENDENCY: Final = re.compile("no template|nil pointer|schema")


@record(kw_only=True)
class Release:
    """A chart with its values, in increasing precedence, and other ``flags`` for Helm."""

    chart: Chart
    name: str = ""
    values: Sequence[Document] = ()
    flags: Sequence[str] = ()
    unknown: frozenset[str] = frozenset()
    """The variables without a value."""
    doubt: str = ""
    """Why the objects may differ from those that are deployed."""
    post_render: Callable[[list[Document]], list[Document]] = list
    has_defaults: bool = True
    """Whether the chart's values.yaml applies."""
    is_installed_by_helm: bool = True
    """Whether the templates can see the cluster and the release's history, which they cannot in Argo CD."""


class Rendering:
    """A release in the emulated cluster. Raises `NoInput` or `DocumentError` if the chart is unusable."""

    def __init__(self, tree: Tree, release: Release) -> None:
        self._tree, self._release, self._options = tree, release, tree.options
        self._templates, self._is_deployed = release.chart.templates, bool(release.name or release.chart.dependencies)
        self._quoted = {api.decode(): group.decode() for api, group in _API_NAME.findall(self._templates)}
        """The APIs that the templates may look for, each with its group."""
        self._unsafe_reference = chart_schemas.unsafe_reference(release.chart, allow_remote=tree.options.allow_remote)
        self._flags = ["--skip-schema-validation"] if self._unsafe_reference else []
        self._apis = {f"{it.api_version}/{it.kind}" for it in all_kinds(tree.options.kube)}

    def _known_apis(self) -> Iterator[str]:
        """Yield the custom APIs that have a CRD. The cluster of a release also has those that its objects use."""
        groups = set(self._quoted.values()) - builtin_groups()
        yield from self._tree.custom_apis(groups)
        for document in self._tree.built if groups else ():
            value, is_from_chart = document.value, document.origin.substitution is Substitution.NEVER
            if string_at(value, "spec", "group") in groups and (self._is_deployed or not is_from_chart):
                yield from (f"{name}/{defined_kind(value).kind}" for name in served_versions(value))
            elif self._is_deployed and not is_from_chart and group_kind(value).group in groups:
                yield f"{value['apiVersion']}/{group_kind(value).kind}"

    def _possible_apis(self, groups: Container[str] | None = None) -> list[str]:
        """Return the flags for the APIs that a release looks for, optionally in some groups, and that may exist."""
        known = {api.rpartition("/")[0] for api in self._apis} | self._apis
        return [
            f"--api-versions={api}"
            for api, group in self._quoted.items()
            if self._is_deployed and api not in known and group not in builtin_groups()
            if groups is None or group in groups
        ]

    def run(self) -> list[Document]:
        """Return the objects, whose files are paths in the chart. Raises `DocumentError` or `Incomplete`."""
        release, reference = self._release, self._unsafe_reference
        self._apis.update(self._known_apis())
        try:
            rendered = self._template()
            # A chart that finds no version of an API falls back on the oldest, but the cluster must have some version.
            known = {(api.partition("/")[0], api.rpartition("/")[2]) for api in self._apis}
            known |= {defined_kind(it.value) for it in rendered}
            if flags := self._possible_apis({group for group, _ in {group_kind(it.value) for it in rendered} - known}):
                self._flags += flags
                rendered = self._template()
        except DocumentError as error:
            raise self._explained(error) from error
        if release.doubt:
            raise Incomplete(release.doubt, [replace(document, is_uncertain=True) for document in rendered])
        if self._options.is_update and release.is_installed_by_helm:
            rendered = self._with_upgrade(rendered)
        if reference:
            raise Incomplete(f"the chart's schema is not used: {reference}", rendered)
        return rendered

    def _with_upgrade(self, installed: list[Document]) -> list[Document]:
        """Return the objects of an upgrade, and as creates those that only an install has. Raises `Incomplete`."""
        rendered = installed
        if _UPGRADE.search(self._templates):
            try:  # Helm has no flag for the revision, which is often in the name of a Job.
                rendered = self._template("--is-upgrade", rewrite=lambda text: _REVISION.sub(b"999", text))
            except DocumentError as error:
                raise Incomplete(f"{ONLY_AS_INSTALL}: {error}", installed) from error
            upgraded = {object_key(document.value): document.value for document in rendered}
            others = [replace(it, is_kept=True) for it in installed if upgraded.get(object_key(it.value)) != it.value]
            rendered = others + rendered
        for document in rendered if _LOOKUP.search(self._templates) else ():  # It keeps generated passwords.
            document.is_kept |= document.value.get("immutable") is True
        return rendered

    def _explained(self, error: DocumentError) -> Exception:
        """Return a failure if it is certain, or else an `Incomplete` with what can be rendered under assumptions."""
        release = self._release
        if release.chart.missing and _LACKS_DEPENDENCY.search(str(error)):
            return Incomplete(next(iter(release.chart.missing.values())))
        reason = release.doubt or self._unknown_input(error)
        has_lookup = release.is_installed_by_helm and _LOOKUP.search(self._templates)
        if not (reason or has_lookup or self._possible_apis()):
            return error
        flags = ["--skip-schema-validation"] if reason else self._possible_apis()
        assumed = "the chart depends on the cluster's objects or APIs"
        try:
            rendered = self._template(*flags, rewrite=(lambda text: _LOOKUP.sub(_FOUND, text)) if has_lookup else bytes)
        except DocumentError as other:
            is_same = re.sub(r"\d", "", str(other)) == re.sub(r"\d", "", str(error))
            return error if is_same and not reason else Incomplete(f"{reason or assumed}: {error}")
        is_uncertain = bool(release.doubt or not reason)
        return Incomplete(reason or f"{assumed}: {error}", [replace(it, is_uncertain=is_uncertain) for it in rendered])

    def _unknown_input(self, error: DocumentError) -> str:
        """Return what is unknown here and may have caused a failure, or an empty string."""
        release, message = self._release, str(error)
        if programs.BLOCKED_DOWNLOAD in message and not self._options.allow_remote:
            return "the chart's schema needs --allow-remote"
        markers = variables.Markers(release.unknown)
        scalars = (pair for document in release.values for pair in causes.scalars(document.value))
        keys = [path[-1] for path, value in scalars if isinstance(value, str) and markers.hide(value) != value]
        markers.hide(" ".join([*release.flags, release.name]))
        if not markers.used:
            return ""
        if not any(str(key) in message for key in keys):
            try:
                self._template(markers=variables.Markers(release.unknown, is_blank=True))
            except DocumentError as other:
                if str(other) == message:
                    return ""
        return "variable without a value"

    def _template(
        self, *extra: str, rewrite: Callable[[bytes], bytes] = bytes, markers: variables.Markers | None = None
    ) -> list[Document]:
        release, chart = self._release, self._release.chart
        markers = markers or variables.Markers(release.unknown)
        apis = self._apis | {api.rpartition("/")[0] for api in self._apis}
        flags = [f"--api-versions={','.join(sorted(apis))}", f"--kube-version={self._options.kube}.0"]
        flags += [*self._flags, *extra]
        with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
            try:
                needs_copy = chart.needs_copy or rewrite is not bytes or not release.has_defaults
                directory = chart.copy(Path(temporary, "chart"), rewrite) if needs_copy else chart.directory
                if not release.has_defaults:
                    (directory / "values.yaml").write_bytes(b"")
                for number, document in enumerate(release.values):
                    file = Path(temporary, f"{number}.json")
                    file.write_bytes(markers.hide(json.encode(document.value).decode()).encode())
                    flags.append(f"--values={file}")
                arguments = *release.flags, "--", *filter(None, [release.name])
                command = ["helm", "template", *flags, *map(markers.hide, arguments), str(directory)]
                hint = "" if release.name else "--helm-values or --helm-option"
                output = programs.run(command, allow_remote=self._options.allow_remote, hint=hint)
            except (OSError, DocumentError) as error:
                raise DocumentError(str(error).replace(f"{temporary}{os.sep}", ""), 1) from error
        templates, template = {}, CHART
        for text, line in documents.split(output):  # A file in crds/ is named only once, maybe before a separator.
            templates[line] = template = os.fsdecode(match[1]) if (match := _SOURCE.search(text)) else template
        rendered = (markers.restore(document) for document in programs.parse(command, output))
        return release.post_render([replace(it, file=templates.get(it.source.first_line, CHART)) for it in rendered])


def is_in_crds_directory(document: Document) -> bool:
    """Return whether a rendered object comes from the ``crds`` directory of a chart, which Helm never upgrades."""
    parts = document.file.split("/")
    return "crds" in parts[:-1:2] and "templates" not in parts
