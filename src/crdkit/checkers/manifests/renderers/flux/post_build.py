"""Substitutes the variables of a Flux Kustomization in its objects.

See https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import causes, documents
from crdkit.checkers.manifests.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.identity import display_name
from crdkit.checkers.manifests.origin import Overlay, Substitution
from crdkit.checkers.manifests.renderers import installation
from crdkit.checkers.manifests.renderers.flux import sources
from crdkit.checkers.manifests.renderers.kustomize.edits import strings
from crdkit.checkers.manifests.tree import Inventory, Tree
from crdkit.checkers.manifests.variables import OTHERS, UNKNOWN, substitute_all
from crdkit.checkers.report.unchecked import Unchecked


class PostBuild:
    """The ``postBuild`` of a Flux Kustomization that is deployed in an overlay.

    ``incomplete`` is set if the Kustomization may have more variables, or may not be deployed as it is.
    """

    def __init__(self, tree: Tree, kustomization: Document, overlay: Overlay, incomplete: Unchecked | None) -> None:
        self._tree = tree
        self._kustomization = kustomization
        self._spec = value_at(kustomization.value, "spec", "postBuild")
        self._overlay = overlay
        self._incomplete = incomplete
        self._lacks_optional_source = False

    def values(self, siblings: Inventory) -> dict[str, str]:
        """Return the variables. ``siblings`` are the objects that are being built at the same time."""
        found: dict[str, str] = {}
        for reference in items_at(self._spec, "substituteFrom"):
            named = [
                *sources.candidates(self._tree.built, self._kustomization, reference),
                *sources.candidates(siblings, self._kustomization, reference),
            ]
            own = [document for document in named if document.origin.overlay == self._overlay]
            named = own or named or sources.candidates(sources.written(self._tree), self._kustomization, reference)
            if named:
                found |= agreed(sources.data(document.value) for document in named)
            elif value_at(reference, "optional") is True:
                self._lacks_optional_source = True
            else:
                found = {OTHERS: UNKNOWN}  # The cluster has this source, and it can override any earlier value.
        found |= strings(value_at(self._spec, "substitute"))
        # The value of an encrypted or unresolved entry is unknown, but it still overrides earlier ones.
        return {
            name: UNKNOWN if "ENC[" in text or "${" in text else text.replace("\n", "") for name, text in found.items()
        }

    def apply(self, inputs: list[Input], siblings: Inventory) -> list[Input]:
        """Return the objects after substitution, and an error for each variable on which Flux would fail."""
        tree = self._tree
        own_values = self.values(siblings)
        values = own_values | tree.options.variables
        has_all_variables = OTHERS not in values and not self._lacks_optional_source and tree.options.follow_releases
        if not own_values and string_at(self._spec, "substituteStrategy") != "Always":  # Flux substitutes nothing.
            if has_all_variables and not (self._incomplete or values):
                return list(map(_never_substituted, inputs))
            return substitute_all(inputs, values) if self._spec else inputs
        if not has_all_variables:
            return substitute_all(inputs, values)
        if not installation.has_feature(tree, self._overlay, installation.STRICT_SUBSTITUTION, siblings):
            return substitute_all(inputs, values if self._incomplete else {OTHERS: ""} | values)
        inputs = substitute_all(inputs, values)
        errors = []
        for document in documents.objects(inputs):
            for line, message in _unset_variables(document, values):
                if self._incomplete:
                    tree.ledger.mark(document, self._incomplete._replace(message=message))
                else:
                    errors.append(
                        Input(document.file, DocumentError(f"{display_name(document.value)}: {message}", line))
                    )
        return inputs + errors


def _never_substituted(item: Input) -> Input:
    file, document = item
    if not isinstance(document, Document):
        return item
    return Input(file, replace(document, origin=document.origin._replace(substitution=Substitution.NEVER)))


def _unset_variables(document: Document, known: Collection[str]) -> Iterator[tuple[int, str]]:
    """Yield the line and a message for each variable that has neither a value nor a default."""
    for name in sorted(set(document.unresolved or ()).difference(known)):
        path = next((path for path, value in causes.scalars(document.value) if f"${{{name}" in str(value)), ())
        yield (
            document.line(causes.field_path(path)),
            f"Flux has no value for ${{{name}}}; set it, or write $${{{name}}}",
        )


def agreed(mappings: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Merge sets of variables. Those that have different values become unknown."""
    values: dict[str, set[str]] = {}
    for mapping in mappings:
        for name, text in mapping.items():
            values.setdefault(name, set()).add(text)
    return {name: min(texts) if len(texts) == 1 else UNKNOWN for name, texts in values.items()}
