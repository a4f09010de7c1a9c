"""Builders for the input of the validator."""

import json
from dataclasses import replace
from typing import Any

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.manifests.parse.origin import Origin, Overlay
from crdkit.checkers.report.findings import Report
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.plan import Plan, Step
from tests.support.checkers.repository import obj

ADMISSION = "admissionregistration.k8s.io/v1"


def placed(place: str, *values: Any, **origin: Any) -> list[Input]:
    """Return objects from the plain file ``place``, or else from the overlay of that name.

    The objects are left out of their kustomization if the name starts with ``-``.
    """
    is_plain = place.endswith(".yaml")
    overlay = Overlay() if is_plain else Overlay(place.removeprefix("-"), is_left_out=place.startswith("-"))
    parsed = documents.parse("\n".join(map(json.dumps, values)).encode(), place)
    return [Input(place, replace(it, origin=Origin(overlay=overlay, **origin))) for it in documents.parsed(parsed)]


def steps(new: dict[str, list[Any]], old: dict[str, list[Any]] | None = None) -> list[Step]:
    """Return the plan for objects that are given by their place, as for `placed`."""
    inputs, against = (
        [item for place, values in it.items() for item in placed(place, *values)] for it in (new, old or {})
    )
    return Plan(inputs, against, CRDLibrary(), DEFAULT).steps


def policy(*validations: dict[str, str], **spec: Any) -> list[dict[str, Any]]:
    """Return a ValidatingAdmissionPolicy for Deployments and CronTabs, and its binding."""
    rule = {"apiGroups": ["apps", "example.com"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}
    spec |= {"matchConstraints": {"resourceRules": [rule]}, "validations": list(validations)}
    binding = {"policyName": "p", "validationActions": ["Deny"]}
    return [
        obj("ValidatingAdmissionPolicy", "p", ADMISSION, spec=spec),
        obj("ValidatingAdmissionPolicyBinding", "p", ADMISSION, spec=binding),
    ]


def inputs(*values: Any, file: str = "a.yaml") -> list[Input]:
    text = "---\n".join(value if isinstance(value, str) else json.dumps(value, indent=1) + "\n" for value in values)
    return [Input(file, found) for found in documents.scan_bytes(text.encode(), file)]


def messages(report: Report) -> list[tuple[str, str]]:
    return [(str(finding.severity), finding.text) for finding in report.ordered()]
