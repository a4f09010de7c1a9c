"""Records which CEL rules of a CRD have been seen to pass and to fail."""

from collections.abc import Iterator
from dataclasses import field

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report.findings import Finding, Severity, field_text
from crdkit.checkers.responses.crds import ValidCRD


@record
class RuleCoverage:
    """Records whether test cases have made one CEL rule of a CRD version pass, fail, or both.

    ``location`` is where the rule is written in the CRD. ``path`` is the field of the custom resource that it
    checks.
    """

    crd: ValidCRD
    version: str
    rule: JsonObject
    location: FieldPath
    path: FieldPath
    results: set[bool] = field(default_factory=set)

    @property
    def covered(self) -> bool:
        """Whether the tests include both an object that satisfies this CEL rule and one that violates it."""
        return self.results == {True, False}

    def finding(self, severity: Severity) -> Finding:
        """Return the report entry for an untested CEL rule, such as ``rule never failed in v1: self > 0``."""
        missing = " or ".join(
            verb for result, verb in ((True, "passed"), (False, "failed")) if result not in self.results
        )
        message = f"rule never {missing} in {self.version}: {' '.join(self.rule['rule'].split())}"
        return Finding(
            self.crd.subject, self.crd.document.line(self.location), severity, field_text(self.path), message
        )


def track_rules(crd: ValidCRD) -> list[RuleCoverage]:
    """Start measuring test coverage, and return a `RuleCoverage` for each CEL rule in the CRD's served versions.

    Whenever an object is validated against the CRD afterwards, each one records whether its rule passed or failed.
    """
    return [
        rule
        for index, version in enumerate(crd.stored.versions)
        if version.served
        for rule in _track_version(crd, version, index)
    ]


def _track_version(crd: ValidCRD, version: CRDVersion, index: int) -> list[RuleCoverage]:
    root = (ROOT / "spec" / "versions").index(index) / "schema" / "openAPIV3Schema"
    # Keyed by identity, since equal rules on different fields are covered separately.
    records = {
        id(rule): RuleCoverage(crd, version.name, rule, location, path)
        for rule, location, path in _rules(version.compiled.structural, root, ROOT)
    }
    if version.compiled.rules:
        version.compiled.rules.observer = lambda rule, passed: records[id(rule)].results.add(passed)
    return list(records.values())


def _rules(
    schema: Structural, location: FieldPath, path: FieldPath
) -> Iterator[tuple[JsonObject, FieldPath, FieldPath]]:
    """Yield each CEL rule with its location in the CRD, which the sample generator's nodes lack, and its field."""
    for index, rule in enumerate(schema.validations):
        yield rule, (location / "x-kubernetes-validations").index(index), path
    for name, child in schema.properties.items():
        yield from _rules(child, (location / "properties").key(name), path / name)
    if schema.items:
        yield from _rules(schema.items, location / "items", path / ANY_ITEM)
    if schema.values:
        yield from _rules(schema.values, location / "additionalProperties", path / ANY_KEY)
