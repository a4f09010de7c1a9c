"""Generated predicates agree with the interpreter, and are used only when they pay off."""

from __future__ import annotations

from unittest import mock

import pytest
from hypothesis import given, settings

from crdkit.meta.paths import ROOT
from crdkit.meta.version import V1_36
from crdkit.schema.structural import build
from crdkit.schema.validation import validator
from crdkit.schema.validation.generator import generate_predicate
from crdkit.schema.validation.interpreter import NodeValidator
from tests.schema.strategies import cases


@settings(max_examples=80, deadline=None)
@given(cases())
def test_generated_code_agrees_with_the_interpreter(case):
    schema, obj = case
    node = NodeValidator(build(schema), V1_36)
    assert generate_predicate(node)(obj) == (not node.run(obj).violations)


@pytest.mark.parametrize(
    ("mode", "runs", "generated"), [("always", 1, 1), ("auto", 100, 0), ("auto", 2000, 1), ("never", 2000, 0)]
)
def test_the_setting_decides_when_code_is_generated(mode, runs, generated, monkeypatch):
    monkeypatch.setenv("CRDKIT_CODEGEN", mode)
    validate = validator.Validator(build({"type": "object"}), V1_36).validate
    with mock.patch.object(validator, "generate_predicate", wraps=generate_predicate) as generate:
        assert not any(validate({}, ROOT) for _ in range(runs))
    assert generate.call_count == generated
