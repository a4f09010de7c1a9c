"""Cost estimates for the CEL rules of CRDs, with suggested limits, formatted as text or JSON."""

import textwrap
from collections.abc import Callable, Iterable, Iterator
from dataclasses import field
from typing import Final

from crdkit.apiextensions.crd import decoding
from crdkit.apiextensions.crd.decoding import DecodeError
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema.rules.cost_report import ASSUMED_LENGTH, CostEstimate, Suggestion, estimate_rules
from crdkit.apiextensions.schema.rules.costs import EXPRESSION_LIMIT, SCHEMA_LIMIT, Bound
from crdkit.apiextensions.schema.structural import NotStructural
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, PathStep, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.cel.limits import PER_CALL_LIMIT
from crdkit.checkers.cel_terms import parse_term
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.report import escaping
from crdkit.checkers.report.formats import counted

_ELEMENTS: Final[dict[PathStep, PathStep]] = {"items": ANY_ITEM, "additionalProperties": ANY_KEY}
_MAX_EXPRESSION_WIDTH: Final = 72


@record
class VersionCosts:
    """The estimated cost and the line number of each CEL expression in one CRD version.

    If the CRD is too malformed for estimates, ``error`` says why.
    """

    file: str
    crd: str
    version: str
    estimates: tuple[CostEstimate, ...] = ()
    lines: tuple[int, ...] = ()
    error: str = ""

    @property
    def total(self) -> int:
        """The sum of the estimated costs."""
        return sum(estimate.total for estimate in self.estimates)

    @property
    def is_rejected(self) -> bool:
        """Whether the API server would reject this version's rules."""
        over_limit = self.total > SCHEMA_LIMIT or any(estimate.total > EXPRESSION_LIMIT for estimate in self.estimates)
        return bool(self.error) or over_limit or any(estimate.error for estimate in self.estimates)


@record(frozen=False)
class Costs:
    """The CEL cost estimates for every CRD version in the input, and the errors of files that could not be parsed."""

    versions: list[VersionCosts] = field(default_factory=list)
    parse_errors: list[str] = field(default_factory=list)

    @property
    def is_rejected(self) -> bool:
        """Whether the API server would reject the rules of any version."""
        return any(version.is_rejected for version in self.versions)


def estimate_costs(inputs: Iterable[Input], kube: KubeVersion, *, advance: Callable[[], None] = lambda: None) -> Costs:
    """Estimate the cost of the CEL rules of every CRD in the input. ``advance`` reports progress, per document."""
    costs = Costs()
    for file, document in inputs:
        if isinstance(document, DocumentError):
            costs.parse_errors.append(f"{file}:{document.line}: {document}")
        elif is_crd(document.value):
            costs.versions += _estimate_crd(file, document, kube)
        advance()
    return costs


def _estimate_crd(file: str, document: Document, kube: KubeVersion) -> Iterator[VersionCosts]:
    name = string_at(document.value, "metadata", "name")
    if document.value["apiVersion"] != CUSTOM_RESOURCE_DEFINITION.api_version:
        yield VersionCosts(file, name, "", error="not a v1 CRD; crdkit versions upgrade-v1beta1 converts v1beta1 to v1")
        return
    try:
        crd: JsonObject = decoding.decode(deep_copy(document.value), kube=kube).value
    except DecodeError as error:
        yield VersionCosts(file, name, "", error=str(error))
        return
    for index, version in enumerate(crd["spec"].get("versions") or ()):
        schema = version_schema(version)
        if schema is None:
            yield VersionCosts(file, name, version["name"])
            continue
        schema_path = (ROOT / "spec" / "versions").index(index) / "schema" / "openAPIV3Schema"
        try:
            estimates = tuple(estimate_rules(schema, schema_path, kube))
        except NotStructural as error:
            yield VersionCosts(file, name, version["name"], error=str(error))
        else:
            lines = tuple(document.line(estimate.at) for estimate in estimates)
            yield VersionCosts(file, name, version["name"], estimates, lines)


def as_text(costs: Costs) -> str:
    """Format the estimates, most expensive first. Rules under 1% of the limit are only counted."""
    lines = (line for version in costs.versions for line in _version_lines(version))
    return "\n".join(map(escaping.terminal, lines))


def _version_lines(version: VersionCosts) -> Iterator[str]:
    title = f"{version.file}: {version.crd} {version.version}".rstrip()
    if version.error:
        yield f"{title}: {version.error}"
        return
    if not version.estimates:
        yield f"{title}: no rules"
        return
    is_unbounded = any(estimate.is_unbounded for estimate in version.estimates)
    cost = "unbounded cost" if is_unbounded else f"{_format_share(version.total / SCHEMA_LIMIT)} the schema budget"
    summary = f"{counted(len(version.estimates), 'expression')}, {cost}"
    yield f"{title}: {summary}{' (rejected)' if version.is_rejected else ''}"
    ordered = sorted(
        zip(version.estimates, version.lines, strict=True), key=lambda entry: (not entry[0].error, -entry[0].total)
    )
    shown = [entry for entry in ordered if entry[0].error or entry[0].share_of_rule >= 0.01]
    for estimate, line in shown:
        yield from _estimate_lines(estimate, line)
    if len(shown) < len(ordered):
        yield f"  {counted(len(ordered) - len(shown), 'cheap expression')} not shown (-o json lists all)"


def _estimate_lines(estimate: CostEstimate, line: int) -> Iterator[str]:
    expression = textwrap.shorten(estimate.expression, _MAX_EXPRESSION_WIDTH, placeholder=" ...")
    yield f"  line {line}: {field_name(estimate.at)}: {expression}"
    if estimate.error:
        yield from escaping.terminal(textwrap.indent(estimate.error, "    "), multiline=True).split("\n")
        return
    if not estimate.is_unbounded:
        times = f"{estimate.per_evaluation:,} x {estimate.cardinality:,} evaluations = "
        yield (
            f"    {times if estimate.cardinality != 1 else ''}{estimate.total:,}:"
            f" {_format_share(estimate.share_of_rule)} the per-rule budget,"
            f" {_format_share(estimate.share_of_schema)} the schema budget"
        )
    yield from (f"    {line}" for line in advice(estimate))


def advice(estimate: CostEstimate) -> Iterator[str]:
    """Yield lines that explain how to bring an expression within its cost limits, if it exceeds any."""
    if estimate.is_unbounded:
        yield "unbounded: it uses a computed value of unknown size, which no limit in the schema can change"
        yield "(for example, string(int) has no known length, and items lose their limits in filter() and map())"
        if estimate.rewrite:
            yield f"to fit, write: {estimate.rewrite}"
        return
    if estimate.suggestion:
        yield f"to fit, {_format_suggestion(estimate.suggestion)}"
    elif estimate.total > EXPRESSION_LIMIT:
        yield "found no size limits that make it fit"
    if estimate.may_exceed_runtime_limit:
        yield f"warning: large objects may be rejected by the runtime limit of {PER_CALL_LIMIT:,} per evaluation"
    if estimate.runtime_suggestion:
        yield f"to stay within it, {_format_suggestion(estimate.runtime_suggestion)}"
    if (estimate.suggestion or estimate.runtime_suggestion) and (keywords := _uniqueness_keywords(estimate.expression)):
        yield f"or replace the rule with {keywords}, which has no cost"


def _uniqueness_keywords(expression: str) -> str:
    """Return the schema keywords that do the same as a rule which requires unique list items, or "" for other rules."""
    match parse_term(expression):
        case ("all", items, _, ("exists_one", same, _, ("_==_", left, right))) | (
            "all",
            items,
            _,
            ("_==_", ("size", ("filter", same, _, ("_==_", left, right))), ("const", _, 1)),
        ) if items == same and left != right:
            match left, right:
                case ("var", int()), ("var", int()):
                    return "x-kubernetes-list-type: set"
                case ("field", ("var", int()), key), ("field", ("var", int()), other) if key == other:
                    return f"x-kubernetes-list-type: map and x-kubernetes-list-map-keys: [{key}]"
    return ""


def _format_suggestion(suggestion: Suggestion) -> str:
    strings, names = (
        ", ".join(f"{bound.keyword} of {field_name(bound.at)}{_current_value(bound)}" for bound in bounds)
        for bounds in (suggestion.strings, suggestion.bounds)
    )
    first = f"{strings} to {ASSUMED_LENGTH}, for example, and " if strings else ""
    return f"set {first}{names} to at most {suggestion.max_value:,}"


def _current_value(bound: Bound) -> str:
    return " (unset)" if bound.current is None else f" (now {bound.current:,})"


def field_name(schema_path: FieldPath) -> str:
    """Return the field that a part of a CRD's schema describes, such as ``spec.jobs[*].name``, and the rule there."""
    field = ROOT
    steps = iter(schema_path[list(schema_path).index("openAPIV3Schema") + 1 :])
    for step in steps:
        if step == "properties":
            field /= str(next(steps))
        elif step in _ELEMENTS:
            field /= _ELEMENTS[step]
        elif step == "x-kubernetes-validations":
            index, keyword = steps
            assert isinstance(index, int)
            return f"{_field_or_root(field)} {'message' if keyword == 'messageExpression' else 'rule'} {index + 1}"
    return _field_or_root(field)


def _field_or_root(field: FieldPath) -> str:
    return format_path(field) if field else "<root>"


def _format_share(share: float) -> str:
    return f"{share:.1%} of" if share < 100 else f"{share:,.0f} times"


def as_json(costs: Costs) -> str:
    """Format the estimates as a JSON array with one item per CRD version."""
    return escaping.json([_version_json(version) for version in costs.versions], whole=["expression", "rewrite"])


def _version_json(version: VersionCosts) -> JsonObject:
    common: JsonObject = {"file": version.file, "crd": version.crd, "version": version.version}
    if version.error:
        return {**common, "error": version.error}
    rules = [_estimate_json(estimate, line) for estimate, line in zip(version.estimates, version.lines, strict=True)]
    return {
        **common,
        "cost": version.total,
        "limit": SCHEMA_LIMIT,
        "rejected": version.is_rejected,
        "expressions": rules,
    }


def _estimate_json(estimate: CostEstimate, line: int) -> JsonObject:
    common: JsonObject = {"path": str(estimate.at), "line": line, "expression": estimate.expression}
    if estimate.error:
        return {**common, "error": estimate.error}
    shares = {"shareOfRule": estimate.share_of_rule, "shareOfSchema": estimate.share_of_schema}
    return {
        **common,
        "costPerEvaluation": estimate.per_evaluation,
        "cardinality": estimate.cardinality,
        "cost": estimate.total,
        "limit": EXPRESSION_LIMIT,
        **shares,
        "suggestion": _suggestion_json(estimate.suggestion),
        "mayExceedRuntimeLimit": estimate.may_exceed_runtime_limit,
        "runtimeSuggestion": _suggestion_json(estimate.runtime_suggestion),
        "unbounded": estimate.is_unbounded,
        "rewrite": estimate.rewrite or None,
    }


def _suggestion_json(suggestion: Suggestion | None) -> JsonObject | None:
    if suggestion is None:
        return None
    bounds = [
        {"path": str(bound.at), "keyword": bound.keyword, "current": bound.current} for bound in suggestion.bounds
    ]
    strings = [{"path": str(bound.at), "maxLength": ASSUMED_LENGTH} for bound in suggestion.strings]
    return {"bounds": bounds, "maxValue": suggestion.max_value} | ({"strings": strings} if strings else {})
