"""Renders one release of a chart, which can take several runs of ``helm template``.

The first run has the known inputs. If it fails, runs with other guesses for the unknown inputs (`alternatives`) show
whether the failure is certain. Further runs add the objects that depend on optional APIs, and those of an upgrade.
"""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import field, replace
from itertools import chain
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, ProgramError
from crdkit.checkers.manifests.parse.identity import defined_kind, group_kind, object_key
from crdkit.checkers.manifests.parse.origin import Assumption, Tool
from crdkit.checkers.manifests.render.build import Output
from crdkit.checkers.manifests.render.helm import (
    alternatives,
    capabilities,
    failures,
    installed_crds,
    schemas,
    template,
)
from crdkit.checkers.manifests.render.helm.alternatives import Alternative, MissingDependencies
from crdkit.checkers.manifests.render.helm.charts import VALUES, Chart
from crdkit.checkers.manifests.render.helm.flags import namespace_in
from crdkit.checkers.manifests.render.helm.template import Command, Values
from crdkit.checkers.manifests.render.tree import UPGRADE_FAILS, Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_UPGRADE: Final = re.compile(rb"\.(?:IsUpgrade|IsInstall|Release\.Revision)\b")
_LOOKUP_IN_VALUE: Final = re.compile(rb"\{\{(?:(?!\{\{|\}\}).)*?\blookup\b", re.DOTALL)
"""Matches a call in a value or a file, which a template can run with ``tpl``."""
_REVISION: Final = re.compile(rb"(?<![\w$.)])[\w$.]*+(?<=\.Release\.Revision)")


@record(kw_only=True)
class Release:
    """A chart with its values, in increasing precedence, and other ``flags`` for Helm."""

    chart: Chart
    tool: Tool
    values: Sequence[Values] = ()
    flags: Sequence[str] = ()
    file_parameters: Mapping[str, bytes] = field(default_factory=dict)
    may_need_values: bool = False
    """Whether ``values`` are only a guess, so that the chart's user may supply more."""
    other_values: Sequence[JsonObject] = ()
    """The values in the chart's other value files, which may be meant to be combined with ``values``."""
    is_known_upgrade: bool = False
    """Whether a live cluster has the release, and Helm would take no values from that."""

    @property
    def value_documents(self) -> list[Document]:
        """The documents of all ``values``."""
        return [document for values in self.values for document in values.documents]


class HelmRun:
    """The runs of Helm for one release.

    If Helm rejects the known inputs, the objects are those of the first alternative that it accepts. Each object then
    has an assumption that says so, which turns its errors into warnings.
    """

    def __init__(self, tree: Tree, release: Release) -> None:
        self._tree = tree
        self._release = release
        self._chart = release.chart
        self._package, unused_schemas = schemas.prepared(tree, release.chart)
        self._unchecked = [*release.chart.missing.values(), *release.chart.substituted, *unused_schemas]
        self._assumptions: list[Assumption] = []
        """The assumptions that apply to every object of the release."""
        self._earlier_failures: list[str] = []
        """The messages of the failures that `_assume` has recorded."""
        self._possible_apis: list[str] = []
        """The custom APIs that the chart names and that the cluster may or may not serve. `_command` sets them."""
        self._missing = MissingDependencies(release.chart) if release.chart.missing else None
        self._unknown_input = next(iter(release.chart.substituted), None)
        """The reason why the chart may differ from the deployed one: a sibling directory stands in for a library."""

    def output(self) -> Output:
        """Return the objects. Raises `DocumentError` for a certain failure, and `NotChecked` for an uncertain one."""
        command = self._command()
        is_compared = self._tree.options.is_update or self._tree.options.is_base
        digest = command.digest() if is_compared else b""
        result = command.try_run(self._tree)
        if isinstance(result, ProgramError):
            command = self._usable_command(command, result)
            result = command.run(self._tree)
        if self._unknown_input:
            self._assumptions.append(Assumption(self._unknown_input._replace(message="")))
        if any(assumption.uses_placeholders for assumption in self._assumptions):
            objects = self._approximate_objects(result)
        else:
            objects = self._deployed_objects(command, result)
        for document in objects:
            document.assumptions = (*self._assumptions, *document.assumptions)
            document.release_digest = digest
            document.release_namespace = namespace_in(command.flags)
        return Output(objects, self._unchecked)

    def _command(self) -> Command:
        """Return the Helm command for the known inputs, which include the APIs of the CRDs that were built so far."""
        release = self._release
        known, self._possible_apis = capabilities.apis(self._tree, self._chart)
        flags = [*(f"--api-versions={api}" for api in known), f"--kube-version={self._tree.options.kube.git_version}"]
        return Command(
            package=self._package,
            values=release.values,
            flags=[*flags, "--namespace=default", *release.flags],
            file_parameters=release.file_parameters,
        )

    def _usable_command(self, command: Command, failure: ProgramError) -> Command:
        """Return a command that Helm accepts in place of one that has failed, or raise as `output` does.

        A violation of values.schema.json is handled before a failure of the templates, since Helm checks it first.
        """
        if not failure.stderr:  # Helm has crashed, or has not run.
            raise failure
        if any(map(schemas.is_schema, command.package)):
            unvalidated = alternatives.without_schemas(command)
            result = unvalidated.try_run(self._tree)
            if failures.problems(result) != failures.problems(failure):
                self._assume(self._cause_of_violation(command, failure))
            if isinstance(result, list):
                return unvalidated
            command = unvalidated
            failure = result
        if certain := failures.parse_failure(failure, command, self._chart, self._tree):
            raise certain
        if self._missing:
            return self._without_dependencies(command, failure, self._missing)
        return self._first_accepted_alternative(command, failure, self._unknown_input)

    def _cause_of_violation(self, command: Command, failure: ProgramError) -> Unchecked:
        """Return why the deployed values may satisfy the chart's schema. Raises ``failure`` if no values would."""
        if failures.is_unknown_key(failure, command, self._tree):
            raise failure
        candidates = chain(
            self._with_placeholders(command),
            self._with_other_values(command),
            self._without_requirements(command),
        )
        explanation = failures.explain(failure, candidates, self._tree)
        if explanation is None:
            raise failure
        return explanation.cause

    def _without_dependencies(self, command: Command, failure: ProgramError, missing: MissingDependencies) -> Command:
        """Return a usable command for a chart whose templates fail, and may need the dependencies that it lacks."""
        with_placeholders = missing.with_placeholders(command)
        result = with_placeholders.try_run(self._tree)
        if not (isinstance(result, list) or failures.is_in_own_values(result, with_placeholders, missing, self._tree)):
            return self._first_accepted_alternative(command, failure, missing.cause)
        if failures.problems(result) != failures.problems(failure):
            self._unchecked.remove(missing.cause)  # `_assume` adds it again, with Helm's message.
            self._assume(missing.cause._replace(message=str(failure)), uses_placeholders=True)
            command = with_placeholders
        if isinstance(result, list):
            return command
        return self._first_accepted_alternative(command, result, self._unknown_input)

    def _first_accepted_alternative(
        self, command: Command, failure: ProgramError, unknown: Unchecked | None
    ) -> Command:
        """Return the first alternative that Helm accepts for a command whose templates fail.

        If there is none, raise `NotChecked` if an alternative or the ``unknown`` input may explain the failure, and
        otherwise raise the failure.
        """
        release = self._release
        candidates = [
            alternatives.cluster_state(command, self._chart, self._possible_apis),
            self._with_other_values(command),
            self._without_requirements(command),
        ]
        if release.may_need_values:
            candidates.append(alternatives.null_defaults(command))
        explanation = failures.explain(failure, chain(*candidates), self._tree)
        if explanation and explanation.command:
            self._assume(explanation.cause)
            return explanation.command
        if explanation:
            cause = explanation.cause
        elif unknown:
            cause = unknown._replace(message=str(failure))
        else:
            raise failure
        raise NotChecked(*cause._replace(message="; ".join([*self._earlier_failures, cause.message])))

    def _assume(self, cause: Unchecked, *, uses_placeholders: bool = False) -> None:
        """Record a failure that ``cause`` may explain, and add an assumption that turns errors into warnings."""
        self._unchecked.append(cause)
        self._earlier_failures.append(cause.message)
        self._assumptions.append(Assumption(cause._replace(message=""), uses_placeholders=uses_placeholders))

    def _with_placeholders(self, command: Command) -> Iterator[Alternative]:
        if self._missing:
            yield Alternative(self._missing.cause, self._missing.with_placeholders(command))

    def _with_other_values(self, command: Command) -> Iterator[Alternative]:
        if others := self._release.other_values:
            cause = Unchecked(Reason.NEEDS_VALUES, "those of its other value files")
            yield Alternative(cause, replace(command, values=[*map(Values.of, others), *command.values]))

    def _without_requirements(self, command: Command) -> Iterator[Alternative]:
        if self._release.may_need_values:
            yield Alternative(Unchecked(Reason.NEEDS_VALUES), alternatives.without_requirements(command))

    def _approximate_objects(self, objects: list[Document]) -> list[Document]:
        """Return the objects of a chart that was rendered with empty stand-ins for a missing dependency.

        Such objects are incomplete, so only ``crdkit validate`` gets them, and never the CRDs.
        """
        if not self._tree.options.is_validation:
            return []
        return [document for document in objects if not defined_kind(document.value).kind]

    def _deployed_objects(self, command: Command, objects: list[Document]) -> list[Document]:
        """Return the objects as the release's tool would apply them. Raises `DocumentError` if it would fail."""
        release = self._release
        if self._tree.options.is_validation:
            objects = self._with_optional_objects(command, objects)
        if self._tree.options.installed_crds is not None:
            objects = self._after_crds_directory(command, objects)
        candidates = list(self._with_other_values(command))
        if release.may_need_values and not release.value_documents:
            candidates += alternatives.null_defaults(command)
        for alternative in self._with_placeholders(command):
            if alternative.command.package.get(VALUES) != command.package.get(VALUES):
                candidates.append(alternative)
        for alternative in candidates:
            objects = self._compared(objects, alternative)
        if release.tool is Tool.HELM:
            template.check_size(command, objects)
        if self._tree.options.is_update:
            objects = self._with_upgrade(command, objects)
        return objects

    def _compared(self, objects: list[Document], alternative: Alternative) -> list[Document]:
        """Render an alternative, and attach its version of each object that differs to that object as an assumption.

        An error in such an object is then certain only if the other version has the error too.
        """
        others = alternative.command.try_run(self._tree)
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
        others = command.with_flags(f"--api-versions={','.join(self._possible_apis)}").try_run(self._tree)
        if isinstance(others, ProgramError):
            self._unchecked.append(Unchecked(Reason.NEEDS_CLUSTER, "rendered without its optional APIs", str(others)))
            return objects
        # Helm adds a chart's own CRDs to the cluster, so the second rendering says nothing new about their groups.
        groups = {api.partition("/")[0] for api in self._possible_apis}
        groups -= {defined_kind(document.value).group for document in objects if not document.is_in_crds_directory}
        optional = [document for document in others if group_kind(document.value).group in groups]
        kept = [document for document in objects if group_kind(document.value).group not in groups]
        return kept + optional

    def _after_crds_directory(self, command: Command, objects: list[Document]) -> list[Document]:
        """Return the objects of an install, which creates the CRDs in ``crds`` before it renders the templates."""
        crds = [document for document in objects if document.is_in_crds_directory]
        if not (crds and installed_crds.may_read_crds(command)):
            return objects
        result = installed_crds.with_crds(self._tree, command, crds).try_run(self._tree)
        if isinstance(result, ProgramError):
            self._unchecked.append(Unchecked(Reason.NEEDS_CLUSTER, "rendered without its CRDs installed", str(result)))
            return objects
        return result

    def _upgraded(self, command: Command, installed: list[Document]) -> list[Document] | None:
        """Return the objects that an upgrade renders, or None if Helm fails or they cannot differ from an install.

        Raises `DocumentError` if the upgrade of an installed release is sure to fail.
        """
        has_crds = self._chart.has_crds or any(defined_kind(document.value).kind for document in installed)
        crds = self._tree.options.installed_crds if has_crds else None
        if crds and installed_crds.may_read_crds(command):
            command = installed_crds.with_crds(self._tree, command, crds)
        elif not any(map(_UPGRADE.search, command.package.values() if crds else [self._chart.templates])):
            return None
        # Helm has no flag for the revision, which is often in the name of a Job.
        upgrade = command.with_flags("--is-upgrade").with_templates(lambda text: _REVISION.sub(b"999", text))
        result = upgrade.try_run(self._tree)
        if isinstance(result, list):
            return result
        self._require_upgrade(command)
        if not crds:
            detail = "rendered as an install, not an upgrade"
            self._unchecked.append(Unchecked(Reason.NOT_APPLICABLE, detail, str(result)))
            return None
        self._unchecked.append(Unchecked(Reason.NEEDS_CLUSTER, UPGRADE_FAILS, str(result)))
        # Many charts require an existing Secret for an upgrade, which must not hide that it deletes a CRD.
        result = alternatives.without_requirements(upgrade).try_run(self._tree)
        return result if isinstance(result, list) else None

    def _require_upgrade(self, command: Command) -> None:
        """Raise `DocumentError` if an installed release cannot be upgraded, whatever its revision and its objects."""
        if not self._release.is_known_upgrade or self._assumptions:
            return
        values = [*(values.content for values in self._release.values), *command.file_parameters.values()]
        texts = [*command.package.values(), *values, *map(os.fsencode, command.flags)]
        if alternatives.LOOKUP.search(self._chart.templates) or any(map(_LOOKUP_IN_VALUE.search, texts)):
            return
        result = command.with_flags("--is-upgrade").try_run(self._tree)
        if isinstance(result, ProgramError):
            raise DocumentError(f"as an upgrade, {result}", result.line)

    def _with_upgrade(self, command: Command, installed: list[Document]) -> list[Document]:
        """Return the objects of an upgrade, preceded by each object of the install that the upgrade changes or omits.

        The latter have ``is_create_only``, which marks an object that is only created, and never updated.
        """
        objects = installed
        if (result := self._upgraded(command, installed)) is not None:
            known = {object_key(document.value): document.assumptions for document in installed}
            upgraded = [replace(document, assumptions=known.get(object_key(document.value), ())) for document in result]
            values = {object_key(document.value): document.value for document in upgraded}
            only_installed = [item for item in installed if values.get(object_key(item.value)) != item.value]
            same = {object_key(item.value) for item in installed if values.get(object_key(item.value)) == item.value}
            for document in upgraded:
                document.is_only_for_upgrade = object_key(document.value) not in same
            objects = [*(replace(document, is_create_only=True) for document in only_installed), *upgraded]
        if alternatives.LOOKUP.search(self._chart.templates):
            for document in objects:
                # Charts use lookup to keep a generated password, often through a named template.
                is_secret = document.value.get("kind") == "Secret"
                text = command.package.get(document.template, b"")
                document.may_use_lookup = is_secret or bool(alternatives.LOOKUP.search(text))
                document.is_create_only |= is_secret and document.value.get("immutable") is True
        return objects
