"""Substitutes the variables of a Flux Kustomization in its objects.

See https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import documents, variables
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.origin import Overlay, Substitution
from crdkit.checkers.manifests.renderers import installation
from crdkit.checkers.manifests.renderers.flux import sources
from crdkit.checkers.manifests.renderers.kustomize.edits import strings
from crdkit.checkers.manifests.tree import Inventory, Tree, Unrendered, UsedVariables
from crdkit.checkers.manifests.variables import OTHERS, UNKNOWN, substitute_all
from crdkit.checkers.report.unchecked import Reason, Unchecked

_VARIABLE_NAME: Final = re.compile(r"\$\{ *+(\w++)")
"""The start of a variable, which may be in the default of another."""


class PostBuild:
    """The ``spec.postBuild`` of a Flux Kustomization. ``overlay`` identifies the cluster that it is deployed to.

    ``incomplete`` is the reason why the Kustomization may have more variables than the input shows, if there is one. A
    variable without a value then counts as not checked, and not as an error.
    """

    def __init__(self, tree: Tree, kustomization: Document, overlay: Overlay, incomplete: Unchecked | None) -> None:
        self._tree = tree
        self._kustomization = kustomization
        self._spec = value_at(kustomization.value, "spec", "postBuild")
        self._overlay = overlay
        self._incomplete = incomplete
        self._lacks_optional_source = False

    def values(self, siblings: Inventory) -> dict[str, str]:
        """Return the value of each variable of ``substituteFrom`` and ``substitute``.

        A value is `UNKNOWN` if only the cluster has it. The key `OTHERS` stands for all variables that are not listed.
        ``siblings`` are the objects that have just been rendered, and are not in ``tree.built`` yet.
        """
        found: dict[str, str] = {}
        for reference in items_at(self._spec, "substituteFrom"):
            named = self._sources(reference, siblings)
            if any(sources.is_filled_in_cluster(document.value) for document in named):
                found = {OTHERS: UNKNOWN}
            elif named:
                found |= _agreed(sources.data(document.value) for document in named)
            elif value_at(reference, "optional") is True:
                self._lacks_optional_source = True
            else:
                found = {OTHERS: UNKNOWN}  # The cluster has this source, and it can override any earlier value.
        found |= strings(value_at(self._spec, "substitute"))
        # The value of an encrypted or unresolved entry is unknown, but it still overrides earlier ones.
        return {
            name: UNKNOWN if "ENC[" in text or "${" in text else text.replace("\n", "") for name, text in found.items()
        }

    def _sources(self, reference: Json, siblings: Inventory) -> list[Document]:
        """Return the ConfigMaps or Secrets that an entry of ``substituteFrom`` may name in the Kustomization's cluster.

        Rendered objects of the same overlay are preferred, then other rendered objects, then manifests that are not
        built yet. The objects of another overlay that has Flux Kustomizations belong to another cluster.
        """
        tree = self._tree
        built = [
            *sources.candidates(tree.built, self._kustomization, reference),
            *sources.candidates(siblings, self._kustomization, reference),
        ]
        if own := [document for document in built if sources.cluster_of(tree, document) == self._overlay]:
            return own
        written = sources.candidates(sources.written(tree), self._kustomization, reference)
        if not (built or written):
            return []
        clusters = tree.built.of_kind("Kustomization")
        other_clusters = {sources.cluster_of(tree, document) for document in clusters} - {self._overlay}
        found = [document for document in built or written if sources.cluster_of(tree, document) not in other_clusters]
        if found and not built:  # A build that has yet to run may patch it.
            name = f"{string_at(reference, 'kind')} {string_at(reference, 'name')}"
            self._incomplete = self._incomplete or Unchecked(Reason.NOT_IN_INPUT, name)
        return found

    def apply(self, inputs: list[Input], siblings: Inventory) -> list[Input]:
        """Return the objects after substitution, and an error for each place at which Flux would fail.

        Errors are added only with ``follow_releases``, which ``crdkit validate`` sets. If all variables are known, an
        unset one is an error under Flux's strict substitution, and otherwise becomes empty with a warning.
        """
        tree = self._tree
        own_values = self.values(siblings)
        if tree.options.follow_releases and items_at(self._spec, "substituteFrom"):
            tree.used_variables.append(UsedVariables(self._kustomization, self._overlay, own_values, inputs))
        values = own_values | tree.options.variables
        has_all_variables = OTHERS not in values and not self._lacks_optional_source and tree.options.follow_releases
        if not own_values and string_at(self._spec, "substituteStrategy") != "Always":  # Flux substitutes nothing.
            if has_all_variables and not (self._incomplete or values):
                return documents.changed(inputs, _never_substituted)
            return substitute_all(inputs, values) if self._spec else inputs
        if not tree.options.follow_releases:
            return substitute_all(inputs, values)
        errors = list(self._invalid_names(own_values))
        for document in documents.objects(inputs):
            errors += [document.error(path, message) for path, message in variables.faults(document, values)]
        is_strict = installation.has_feature(tree, self._overlay, installation.STRICT_SUBSTITUTION, siblings)
        if has_all_variables and not (is_strict or self._incomplete):
            self._warn_about_empty_variables(substitute_all(inputs, values), values)
            values = {OTHERS: ""} | values
        inputs = substitute_all(inputs, values)
        if has_all_variables and is_strict:
            errors += self._unset_variables(inputs, values)
        return inputs + errors

    def _warn_about_empty_variables(self, inputs: list[Input], known: Collection[str]) -> None:
        for document in documents.objects(inputs):
            if names := sorted(set(document.unresolved or ()).difference(known)):
                cause = Unchecked(Reason.NEEDS_VARIABLE, ", ".join(names), "this version of Flux leaves it empty")
                self._tree.coverage.mark(document, cause)

    def _invalid_names(self, values: Mapping[str, str]) -> Iterator[Input]:
        for name in values:
            if name != OTHERS and not (name.isascii() and name.isidentifier()):
                message = f'Flux rejects the variable name "{name}"; it allows letters, digits and underscores'
                yield self._kustomization.error(SPEC / "postBuild", message)

    def _unset_variables(self, inputs: list[Input], known: Collection[str]) -> Iterator[Input]:
        """Yield an error for each variable that has neither a value nor a default, unless it may get one elsewhere."""
        for document in documents.objects(inputs):
            for name in sorted(set(document.unresolved or ()).difference(known)):
                message = f"Flux has no value for ${{{name}}}; set it, or write $${{{name}}}"
                if self._incomplete:
                    self._tree.coverage.mark(document, self._incomplete._replace(message=message))
                    continue
                uses = (path for path, value in paths.scalars(document.value) if f"${{{name}" in str(value))
                yield document.error(next(uses, ROOT), message)


def outdated_variables(tree: Tree) -> Iterator[Unrendered]:
    """Yield the Kustomizations that were built with other values than their sources have after the last build.

    This happens if a more deeply nested Kustomization patches a ConfigMap or Secret that ``substituteFrom`` names, or
    if another cluster's stood in for one that was not built yet. Only ``crdkit validate`` records the values.
    """
    for kustomization, overlay, used, inputs in tree.used_variables:
        final = PostBuild(tree, kustomization, overlay, None).values(Inventory())
        changed = set()
        for name in (final.keys() | used.keys()) - tree.options.variables.keys():
            earlier = used.get(name, used.get(OTHERS))
            if earlier not in (UNKNOWN, final.get(name, final.get(OTHERS))):
                changed.add(name)
        if changed and (names := changed.intersection(_variable_names(inputs))):
            message = "its final value from substituteFrom may be missing, or differ from the one that was checked"
            yield Unrendered.of(kustomization, Unchecked(Reason.NEEDS_VARIABLE, ", ".join(sorted(names)), message))


def _variable_names(inputs: list[Input]) -> Iterator[str]:
    """Yield the name of each variable that some objects refer to."""
    for document in filter(variables.may_have_variables, documents.objects(inputs)):
        text = json.encode(document.value).decode().replace("$$", "")
        yield from _VARIABLE_NAME.findall(text)


def _never_substituted(document: Document) -> Document:
    return replace(document, origin=document.origin._replace(substitution=Substitution.NEVER))


def _agreed(mappings: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Merge sets of variables. A variable whose values differ becomes `UNKNOWN`."""
    values: dict[str, set[str]] = {}
    for mapping in mappings:
        for name, text in mapping.items():
            values.setdefault(name, set()).add(text)
    return {name: min(texts) if len(texts) == 1 else UNKNOWN for name, texts in values.items()}
