"""Validates values against an OpenAPI schema. A schema that is used often is translated to Python code for speed."""

from __future__ import annotations

from functools import cached_property
from typing import Final

from crdkit.meta import codegen
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import Json
from crdkit.meta.version import KubeVersion
from crdkit.schema.correlation import Correlated
from crdkit.schema.error_limits import limit_errors
from crdkit.schema.structural import Structural
from crdkit.schema.validation.generator import Predicate, generate_predicate, run_inline
from crdkit.schema.validation.interpreter import NodeValidator

_GENERATE_AFTER: Final = 250
"""Generating code takes about as long as interpreting a hundred values."""


class Validator:
    """Validates JSON values against an OpenAPI schema.

    A schema that is used often is translated to a fast Python function that returns True or False. Only invalid
    values then go through the slower code that produces error messages.

    Set ``for_default`` to validate the schema's own ``default``, whose type kube-apiserver checks slightly
    differently (see `TypeConstraint`).
    """

    def __init__(self, schema: Structural, kube: KubeVersion, *, for_default: bool = False) -> None:
        self.schema: Final = schema
        self._root = NodeValidator(schema, kube, for_default=for_default)
        self._interpreted_runs_left = codegen.threshold(_GENERATE_AFTER)

    @cached_property
    def _is_valid(self) -> Predicate:
        return generate_predicate(self._root)

    def validate(
        self, value: Json, at: FieldPath, correlated: Correlated | None = None, *, inline: bool = False
    ) -> list[FieldError]:
        """Validate a value against the schema and return the errors. ``at`` is the value's field path.

        On update, ``correlated`` supplies the old value, and unchanged parts are skipped. Set ``inline`` when
        calling from the event loop. Expensive validation then raises `BudgetExceeded`, so that the caller can retry
        in a worker thread.
        """
        self._interpreted_runs_left -= 1
        if self._interpreted_runs_left < 0 and (run_inline(self._is_valid, value) if inline else self._is_valid(value)):
            return []
        report = self._root.run(value, None, correlated, inline=inline)
        return limit_errors(report.errors(at), self._root.kube, inline=inline) if report.violations else []
