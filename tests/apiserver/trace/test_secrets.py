"""Finding the values of many Secrets in a text."""

from __future__ import annotations

import base64
import json

import pytest

from crdkit.apiserver.trace import secrets
from crdkit.apiserver.trace.secrets import SecretValues


def known(*values: str | bytes) -> SecretValues:
    result = SecretValues()
    for value in values:
        data = base64.b64encode(value if isinstance(value, bytes) else value.encode()).decode()
        result.add_secret(json.dumps({"metadata": {"name": "a"}, "data": {"key": data}}).encode())
    return result


def test_values_are_found_however_many_came_after_them() -> None:
    values = [f"value-{number}-x" for number in range(700)]
    assert "value" not in known(*values).hide(" ".join(values))


@pytest.mark.parametrize("values", [("abcdef", "abcdefgh12"), ("abcdefgh", "cdefghij"), ("пароль-секрет",)])
def test_overlapping_and_foreign_values(values: tuple[str, ...]) -> None:
    for value in values:
        for text in (value, json.dumps(value)[1:-1]):
            assert known(*values).hide(f"<{text}>").startswith("<(hidden ")
            assert known(*values).hide(f"<{text}>").endswith(")>")


def test_common_word_stays_visible_but_not_a_value_that_contains_it() -> None:
    assert known("Password", "Password1").hide("Password: Password1").startswith("Password: (hidden ")


def test_binary_value_is_found_in_base64() -> None:
    assert known(bytes(range(128, 160))).hide(base64.b64encode(bytes(range(128, 160))).decode()).startswith("(hidden ")


def test_oldest_values_are_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secrets, "MAX_BYTES", 20_000)
    values = known(*(f"value-{number}-x" for number in range(100)))
    assert values.hide("value-0-x value-99-x").startswith("value-0-x (hidden ")
