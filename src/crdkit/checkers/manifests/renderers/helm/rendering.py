"""Renders one release of a chart, and decides whether a failure is the release's fault."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace
from functools import partial
from itertools import chain
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import defined_kind, group_kind, object_key
from crdkit.checkers.manifests.origin import Assumption, Tool
from crdkit.checkers.manifests.renderers.base import CertainFailure, Output
from crdkit.checkers.manifests.renderers.helm import alternatives, capabilities, schemas, storage, template
from crdkit.checkers.manifests.renderers.helm.alternatives import Alternative
from crdkit.checkers.manifests.renderers.helm.charts import CHART, VALUES, Chart, Package
from crdkit.checkers.manifests.renderers.helm.dependencies import MissingDependencies
from crdkit.checkers.manifests.renderers.helm.template import Command
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.manifests.variables import StandIns
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_UPGRADE: Final = re.compile(rb"\.Release\.(?:IsUpgrade|IsInstall|Revision)\b")
_REVISION: Final = re.compile(rb"(?<![\w$.)])[\w$.]*+(?<=\.Release\.Revision)")
_LIST_ITEM: Final = re.compile(r"^- .*+(?>\n ++.*+)*+", re.MULTILINE)
"""An item of the list in which Helm reports the violations of a schema, with the items below it."""
_GROUP_OF_ITEMS: Final = re.compile(r"- at '[^'\n]*+': validation failed\n")
_POSITION: Final = re.compile(r"(?<![\w./-])([\w./-]++:[0-9]++):[0-9]++")
"""The name of a template with a line, and then a column."""


@record(kw_only=True)
class Release:
    """A chart with its values, in increasing precedence, and other ``flags`` for Helm."""

    chart: Chart
    tool: Tool
    name: str = ""
    values: Sequence[Document] = ()
    flags: Sequence[str] = ()
    file_parameters: Mapping[str, bytes] = field(default_factory=dict)
    unknown: frozenset[str] = frozenset()
    """The variables without a value."""
    missing_input: Unchecked | None = None
    """Set if the chart or some of its values may differ from those that are deployed."""
    may_need_values: bool = False
    """Whether nothing says that the values are all that the chart is installed with."""
    other_values: Sequence[Document] = ()
    """The value files that ``values`` may be meant to be combined with."""
    has_defaults: bool = True
    """Whether the chart's values.yaml applies."""
    version_metadata: str = ""
    """What Flux puts after a ``+`` in the chart's version."""
    post_render: Callable[[list[Document]], list[Document]] = list


class Rendering:
    """A release in the emulated cluster. Raises `NoInput` or `DocumentError` if the chart is unusable."""

    def __init__(self, tree: Tree, release: Release) -> None:
        self._tree = tree
        self._release = release
        self._chart = release.chart
        self._package, unused_schemas = schemas.prepared(tree, release.chart)
        self._unchecked = [*release.chart.missing.values(), *unused_schemas]
        self._cache = tree.cache if tree.options.has_only_safe_flags else None
        self._possible_apis: list[str] = []
        self._missing = MissingDependencies(release.chart) if release.chart.missing else None
        missing_input = release.missing_input
        self._is_other_revision = missing_input is not None and missing_input.reason is Reason.OTHER_REVISION
        self._helm_3_defaults: Package = {}
        if release.tool is Tool.ARGO_CD:
            compute = partial(alternatives.dependency_defaults, self._package)
            self._helm_3_defaults = tree.once((alternatives.dependency_defaults, release.chart), compute)
        template.version()  # Before the builds are divided among processes.

    def run(self) -> Output:
        """Return the objects. Raises `DocumentError` if the release would fail, or `NotChecked` if it may."""
        release = self._release
        command, objects = self._first_success(self._command())
        if self._tree.options.follow_releases:
            objects = self._with_optional_objects(command, objects)
        for alternative in self._other_values(command):
            objects = self._compared(objects, alternative)
        if release.missing_input:
            self._unchecked.append(release.missing_input)
            objects = _assuming(objects, release.missing_input)
        if release.tool in (Tool.HELM, Tool.HELM_CONTROLLER):
            storage.check_size(command, objects)
        objects = release.post_render(objects)
        if self._tree.options.is_update and release.tool is not Tool.ARGO_CD:
            objects = self._with_upgrade(command, objects)
        return Output(objects, self._unchecked)

    def _command(self) -> Command:
        """Return the inputs as they are known. This runs late, to see the CRDs of the earlier builds."""
        release = self._release
        known, self._possible_apis = capabilities.apis(self._tree, self._chart, is_deployed=bool(release.name))
        flags = [f"--api-versions={','.join(known)}", f"--kube-version={self._tree.options.kube}.0"]
        command = Command(
            package=self._package,
            name=release.name,
            values=[document.value for document in release.values],
            flags=[*flags, "--namespace=default", *release.flags],
            file_parameters=release.file_parameters,
            stand_ins=StandIns(release.unknown),
        )
        if not release.has_defaults:
            command = command.with_files({VALUES: b""})
        if release.version_metadata:
            version = f"{string_at(self._chart.metadata, 'version').partition('+')[0]}+{release.version_metadata}"
            metadata = alternatives.edited(self._package.get(CHART, b""), lambda old: old | {"version": version})
            command = command.with_files({CHART: metadata})
        return command

    def _try(self, command: Command) -> list[Document] | ProgramError:
        try:
            return command.run(self._cache)
        except ProgramError as error:
            return error

    def _first_success(self, command: Command) -> tuple[Command, list[Document]]:
        """Return a command that Helm accepts, with its objects. The schemas and the templates are tried in turn."""
        result = self._try(command)
        if isinstance(result, ProgramError) and any(map(schemas.is_schema, command.package)):
            command, result = self._without_schemas(command, result)
        if isinstance(result, list):
            return command, result
        if not self._is_other_revision and isinstance(self._try(alternatives.only_parsed(command)), ProgramError):
            raise CertainFailure(str(result), 1)
        if own_failure := self._own_failure(command):
            with_stand_ins, result = own_failure
            candidates = self._template_alternatives(with_stand_ins)
            cause, _, _ = self._explain(result, (other._replace(is_usable=False) for other in candidates))
            raise NotChecked(*cause)
        candidates = chain(self._template_alternatives(command), self._dependency_alternatives(command))
        cause, rescued, objects = self._explain(result, candidates)
        if rescued is None:
            for other in self._unchecked:
                if other.message:  # The schema's complaint must not be lost.
                    cause = cause._replace(message=f"{other.message}; {cause.message}")
            raise NotChecked(*cause)
        self._unchecked.append(cause)
        return rescued, _assuming(objects, cause)

    def _without_schemas(
        self, command: Command, failure: ProgramError
    ) -> tuple[Command, list[Document] | ProgramError]:
        """Return a command in which no values are validated, and its result. Raises a violation that is certain."""
        unvalidated = alternatives.without_schemas(command)
        result = self._try(unvalidated)
        if isinstance(result, ProgramError) and str(result) == str(failure):  # The schemas were not the cause.
            return unvalidated, result
        if self._has_unknown_key(command, failure):
            raise failure
        cause, _, _ = self._explain(failure, self._schema_alternatives(command))
        self._unchecked.append(cause)
        return unvalidated, _assuming(result, cause) if isinstance(result, list) else result

    def _has_unknown_key(self, command: Command, failure: ProgramError) -> bool:
        """Return whether a schema rejects the name of a key, which no value and no other value file can mend."""
        if self._is_other_revision:
            return False
        result = self._try(alternatives.accepting_any_keys(command))
        remaining = _problems(result) if isinstance(result, ProgramError) else set()
        # An item with further lines is a choice, of which another branch may fit.
        return any("\n" not in problem for problem in _problems(failure) - remaining)

    def _own_failure(self, command: Command) -> tuple[Command, ProgramError] | None:
        """Return the command with stand-ins for missing dependencies and its failure, if that is not due to them.

        It is not if it goes away once the chart's other values have every mapping that the templates read from.
        """
        if self._missing is None or self._missing.may_set_any_value:
            return None
        with_stand_ins = self._missing.with_stand_ins(command)
        failure = self._try(with_stand_ins)
        if isinstance(failure, list) or not _POSITION.search(failure.stderr):  # Empty templates can break the YAML.
            return None
        other = self._try(self._missing.with_own_values(with_stand_ins))
        is_same = isinstance(other, ProgramError) and _is_at_same_place(other, failure)
        return None if is_same else (with_stand_ins, failure)

    def _dependency_alternatives(self, command: Command) -> Iterator[Alternative]:
        if missing := self._missing:
            yield Alternative(missing.cause, missing.with_stand_ins(command), is_usable=False)
            if missing.may_set_any_value or missing.has_untraced_reads:
                yield Alternative(missing.cause)

    def _explain(
        self, failure: ProgramError, candidates: Iterable[Alternative]
    ) -> tuple[Unchecked, Command | None, list[Document]]:
        """Return what a failure may depend on, and a command without it and its objects, if there is a usable one.

        Raises the failure if one of its problems remains under all alternatives.
        """
        if not failure.stderr:  # Helm has not run, or has not reported it.
            raise failure
        remaining = _problems(failure)
        cause = None
        for alternative in candidates:
            result = self._try(alternative.command) if alternative.command else []
            explanation = alternative.cause._replace(message=str(failure))
            if isinstance(result, list):
                if alternative.command and alternative.is_usable:
                    return explanation, alternative.command, result
                remaining = set()
            elif not alternative.may_break or _is_at_same_place(result, failure):
                remaining &= _problems(result)
                if not remaining and alternative.command and not alternative.may_break:
                    explanation = explanation._replace(message=f"{failure}; without that: {result}")
            if not remaining:
                cause = cause or explanation
        if cause is None:
            raise failure
        return cause, None, []

    def _schema_alternatives(self, command: Command) -> Iterator[Alternative]:
        release = self._release
        yield from alternatives.variables_for_schema(command)
        yield from (other for other in self._dependency_alternatives(command) if other.command)
        yield from self._combined_values(command)
        if release.missing_input and self._is_other_revision:
            yield Alternative(release.missing_input)
        elif release.missing_input or release.may_need_values:
            cause = release.missing_input or Unchecked(Reason.DEMANDS_VALUES)
            yield Alternative(cause, alternatives.without_demands(command))

    def _template_alternatives(self, command: Command) -> Iterator[Alternative]:
        release = self._release
        has_lookup = release.tool is not Tool.ARGO_CD  # Argo CD renders without a cluster.
        yield from alternatives.cluster_state(command, self._chart, self._possible_apis, has_lookup=has_lookup)
        yield from alternatives.variables_for_templates(command)
        yield from self._combined_values(command)
        yield from alternatives.helm_3(command, self._helm_3_defaults)
        if release.missing_input or release.may_need_values:
            cause = release.missing_input or Unchecked(Reason.DEMANDS_VALUES)
            yield Alternative(cause, alternatives.without_demands(command))
        if release.missing_input:
            yield Alternative(release.missing_input)
        if release.may_need_values:
            yield from alternatives.null_defaults(command)
            yield Alternative(Unchecked(Reason.RELEASE_NAME), command.with_flags("--name-template=a"))

    def _combined_values(self, command: Command) -> Iterator[Alternative]:
        if others := [document.value for document in self._release.other_values]:
            combined = replace(command, values=[*others, *command.values])
            yield Alternative(Unchecked(Reason.COMBINED_VALUES), combined)

    def _other_values(self, command: Command) -> Iterator[Alternative]:
        """Yield the alternatives that can change the objects of a rendering that has succeeded."""
        yield from self._combined_values(command)
        yield from alternatives.helm_3(command, self._helm_3_defaults)
        if self._release.may_need_values and not self._release.values:
            yield from alternatives.null_defaults(command)
        for alternative in self._dependency_alternatives(command):
            if alternative.command and alternative.command.package.get(VALUES) != command.package.get(VALUES):
                yield alternative

    def _compared(self, objects: list[Document], alternative: Alternative) -> list[Document]:
        """Return the objects, each with its form under an alternative if that differs."""
        others = self._try(alternative.command) if alternative.command else []
        if isinstance(others, ProgramError):
            return objects
        result = []
        for document in objects:
            from_template = [other.value for other in others if other.template == document.template]
            same_name = [value for value in from_template if object_key(value) == object_key(document.value)]
            if from_template and document.value not in from_template:
                assumption = Assumption(alternative.cause, (same_name or from_template)[0])
                result.append(replace(document, assumptions=(*document.assumptions, assumption)))
            else:
                result.append(document)
        return result

    def _with_optional_objects(self, command: Command, objects: list[Document]) -> list[Document]:
        """Add the custom resources that the chart renders only if the cluster has their CRDs."""
        if not (self._possible_apis and b".APIVersions" in self._chart.templates):
            return objects
        others = self._try(command.with_flags(f"--api-versions={','.join(self._possible_apis)}"))
        if isinstance(others, ProgramError):
            return objects
        # Helm adds a chart's own CRDs to the cluster, so the second rendering says nothing new about their groups.
        groups = {api.partition("/")[0] for api in self._possible_apis}
        groups -= {defined_kind(document.value).group for document in objects if not document.is_in_crds_directory}
        optional = [document for document in others if group_kind(document.value).group in groups]
        inherited = objects[0].assumptions if objects else ()
        kept = [document for document in objects if group_kind(document.value).group not in groups]
        return kept + [replace(document, assumptions=inherited) for document in optional]

    def _with_upgrade(self, command: Command, installed: list[Document]) -> list[Document]:
        """Return the objects of an upgrade, and as creates those that only an install has."""
        objects = installed
        if _UPGRADE.search(self._chart.templates):
            # Helm has no flag for the revision, which is often in the name of a Job.
            upgrade = command.with_flags("--is-upgrade").with_templates(lambda text: _REVISION.sub(b"999", text))
            result = self._try(upgrade)
            if isinstance(result, ProgramError):
                self._unchecked.append(Unchecked(Reason.ONLY_AS_INSTALL, message=str(result)))
                return installed
            known = {object_key(document.value): document.assumptions for document in installed}
            upgraded = [
                replace(document, assumptions=known.get(object_key(document.value), ()))
                for document in self._release.post_render(result)
            ]
            values = {object_key(document.value): document.value for document in upgraded}
            only_installed = [item for item in installed if values.get(object_key(item.value)) != item.value]
            objects = [*(replace(document, is_kept=True) for document in only_installed), *upgraded]
        if alternatives.LOOKUP.search(self._chart.templates):  # It keeps generated passwords.
            for document in objects:
                document.is_kept |= document.value.get("immutable") is True
        return objects


def _assuming(objects: list[Document], cause: Unchecked) -> list[Document]:
    """Return objects whose errors may be due to a cause. Those of variables are recognized by their fields instead."""
    if cause.reason is Reason.VARIABLE:
        return objects
    assumption = Assumption(cause._replace(message=""))
    return [replace(document, assumptions=(*document.assumptions, assumption)) for document in objects]


def _is_at_same_place(failure: ProgramError, other: ProgramError) -> bool:
    return _POSITION.findall(failure.stderr) == _POSITION.findall(other.stderr)


def _problems(failure: ProgramError) -> set[str]:
    """Return the items of the list in Helm's message, or else the whole message, without the columns in it."""
    problems = set()
    pending = _LIST_ITEM.findall(failure.stderr)
    for item in pending:  # The list grows meanwhile.
        if heading := _GROUP_OF_ITEMS.match(item):  # The items below it are independent of each other.
            pending += _LIST_ITEM.findall(item[heading.end() - 1 :].replace("\n  ", "\n"))
        else:
            problems.add(item)
    return problems or {_POSITION.sub(r"\1", failure.stderr)}
