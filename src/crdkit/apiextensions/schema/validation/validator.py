"""Validates values against an OpenAPI schema."""

from typing import Final

from crdkit.apiextensions.schema.correlation import Correlated
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiextensions.schema.validation.interpreter import NodeValidator
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import KubeVersion


class Validator:
    """Validates JSON values against an OpenAPI schema.

    Set ``for_default`` to validate the schema's own ``default``, whose type kube-apiserver checks slightly
    differently (see `TypeConstraint`).
    """

    def __init__(self, schema: Structural, kube: KubeVersion, *, for_default: bool = False) -> None:
        self.schema: Final = schema
        self._root = NodeValidator(schema, kube, for_default=for_default)

    def validate(
        self, value: Json, at: FieldPath, correlated: Correlated | None = None, *, inline: bool = False
    ) -> list[FieldError]:
        """Validate a value against the schema and return the errors. ``at`` is the value's field path.

        On update, ``correlated`` supplies the old value, and unchanged parts are skipped. Set ``inline`` when
        calling from the event loop. Expensive validation then raises `BudgetExceeded`, so that the caller can retry
        in a worker thread.
        """
        report = self._root.run(value, None, correlated, inline=inline)
        return limit_errors(report.errors(at), self._root.kube, inline=inline) if report.violations else []
