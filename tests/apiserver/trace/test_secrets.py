"""Finding the values of many Secrets in a text."""

import base64
import json
import pprint

import pytest
import yaml

from crdkit.apiserver.trace import secrets
from crdkit.apiserver.trace.secrets import PLACEHOLDER, SecretValues


def known(*values: str | bytes) -> SecretValues:
    result = SecretValues()
    for value in values:
        data = base64.b64encode(value if isinstance(value, bytes) else value.encode()).decode()
        result.add_secret({"metadata": {"name": "a"}, "data": {"key": data}})
    return result


def test_values_are_found_however_many_came_after_them() -> None:
    values = [f"value-{number}-x" for number in range(700)]
    assert "value" not in known(*values).redactor().text(" ".join(values))


@pytest.mark.parametrize("values", [("abcdef", "abcdefgh12"), ("abcdefgh", "cdefghij"), ("пароль-секрет",)])
def test_overlapping_and_foreign_values(values: tuple[str, ...]) -> None:
    for value in values:
        for text in (value, json.dumps(value)[1:-1]):
            assert known(*values).redactor().text(f"<{text}>").startswith("<(hidden ")
            assert known(*values).redactor().text(f"<{text}>").endswith(")>")


def test_common_word_stays_visible_but_not_a_value_that_contains_it() -> None:
    assert known("Password", "Password1").redactor().text("Password: Password1").startswith("Password: (hidden ")


def test_binary_value_is_found_in_base64() -> None:
    assert (
        known(bytes(range(128, 160)))
        .redactor()
        .text(base64.b64encode(bytes(range(128, 160))).decode())
        .startswith("(hidden ")
    )


@pytest.mark.parametrize("value", ['{"auths":{"registry":{"password":"adminpass"}}}', '{"user":"a???>>>","port":5432}'])
def test_json_in_base64_has_the_placeholder_of_its_value(value: str) -> None:
    redactor = known(value).redactor()
    assert redactor.text(base64.b64encode(value.encode()).decode()) == redactor.text(value) != value


def test_unencoded_password_that_is_valid_base64_is_found_in_base64() -> None:
    values = SecretValues()
    values.add_secret({"data": {"password": "q7Lx9vTz2RbK4mWp"}})
    assert PLACEHOLDER.fullmatch(values.redactor().text(base64.b64encode(b"q7Lx9vTz2RbK4mWp").decode()))


def test_binary_values_count_once_towards_the_keys_of_a_secret(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secrets, "_MAX_KEYS", 2)
    values = SecretValues()
    values.add_secret({"data": {"key": "q7Lx9vTz2RbK4mWp"}, "stringData": {"password": "tulip-9x"}})
    assert values.redactor().is_in("tulip-9x")


def test_rejected_secrets_do_not_push_out_stored_ones(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secrets, "MAX_BYTES", 100_000)
    values = known("stored-0-x")
    for number in range(100):
        values.add_secret({"stringData": {"key": f"{number:03}-{number:03}"}}, is_stored=False)
    assert PLACEHOLDER.sub("*", values.redactor().text("stored-0-x 000-000 099-099")) == "* 000-000 *"


def test_oldest_values_are_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secrets, "MAX_BYTES", 50_000)
    values = known(*(f"{number:03}-{number:03}" for number in range(100)))
    assert values.redactor().text("000-000 099-099").startswith("000-000 (hidden ")


@pytest.mark.parametrize(
    "form",
    [
        r"""ro's"e\u0026tulip 9ü""".replace('"', r"\""),  # Go's encoding/json
        r"""ro's\"e&tulip 9ü""",  # Go's %q
        r"""ro's\\\"e&tulip 9ü""",  # that in a JSON log
        r"""ro's\"e&tulip 9\u00fc""",  # Python's json
        r"""ro\'s"e&tulip 9ü""",  # Python's repr of a string
        r"""ro\'s"e&tulip 9\xc3\xbc""",  # and of bytes
        """ro''s"e&tulip 9ü""",  # YAML
        "ro%27s%22e%26tulip+9%C3%BC",  # a query
        "ro%27s%22e&tulip%209%C3%BC",  # the password of a URL in Go
        "114 111 39 115 34 101 38 116 117 108 105 112 32 57 195 188",  # Go's %v
    ],
)
def test_the_default_forms_of_a_value_are_hidden(form: str) -> None:
    assert PLACEHOLDER.fullmatch(known("""ro's"e&tulip 9ü\n""").redactor().text(form))


@pytest.mark.parametrize("style", [None, "'", '"'])
@pytest.mark.parametrize("start", ["host=db", '{"user": "it\'s"}', "one\ntwo", "ü" * 30, "x" + '"' * 60])
def test_a_value_is_hidden_where_yaml_has_folded_it(start: str, style: str | None) -> None:
    value = f"{start} {'option=default ' * 12}password=tulip9"
    folded = yaml.safe_dump({"value": value}, default_style=style)
    assert folded.count("\n") > 2
    assert "tulip9" not in known(value).redactor().text(folded) + known(value).redactor().text(json.dumps(folded))


@pytest.mark.parametrize("separator", [" ", "\n", "\n\n", "\n\t"])
def test_a_value_is_hidden_where_pprint_has_split_it(separator: str) -> None:
    value = f"host=db{separator}{'option=default ' * 12}password=tulip9"
    printed = pprint.pformat({"value": value})  # The models of the Kubernetes client print themselves like this.
    assert printed.count("\n") > 2
    assert "tulip9" not in known(value).redactor().text(printed) + known(value).redactor().text(json.dumps(printed))


@pytest.mark.parametrize("form", [r"o\'a;b:c,d@e", "o%27a%3Bb:c%2Cd@e", "o%27a;b:c,d@e"])
def test_a_value_is_hidden_in_a_longer_python_string_and_in_the_path_of_a_url(form: str) -> None:
    assert PLACEHOLDER.fullmatch(known("o'a;b:c,d@e").redactor().text(form))


def test_a_value_whose_last_line_ends_in_a_quote_is_hidden() -> None:
    value = 'password=tulip9\nuser="app"\n'
    assert "tulip9" not in known(value).redactor().text(json.dumps(value))


def test_a_large_value_with_a_space_after_a_backslash_is_hidden() -> None:
    value = "path=a\\ b password=tulip9 " + "x" * 40_000
    assert PLACEHOLDER.fullmatch(known(value).redactor().text(value))


def test_an_ordinary_word_is_hidden_only_where_it_stands_alone() -> None:
    text = "postgres-0 of my-postgres and postgresql: db://postgres:postgres@host"
    expected = "postgres-0 of my-postgres and postgresql: db://*:*@host"
    assert PLACEHOLDER.sub("*", known("postgres").redactor().text(text)) == expected


def test_an_ordinary_word_that_names_an_object_is_public() -> None:
    values = known("staging", "hunter-22")
    values.add_name("staging")
    values.add_name("hunter-22")
    assert PLACEHOLDER.sub("*", values.redactor().text("staging hunter-22")) == "staging *"


def test_the_values_of_an_invalid_secret_count_as_they_are_written() -> None:
    values = SecretValues(has_digests=False)
    values.add_secret({"data": {"a": "not base64!", "b": 12345678}, "stringData": {"c": 87654321}})
    assert values.redactor().text("not base64! 12345678 87654321") == "(hidden) (hidden) (hidden)"


@pytest.mark.parametrize("line_break", ["\n", "\n\t", "\n    ", "\\n", "\\\\n\\\\t"])
def test_a_value_with_several_lines_is_hidden_however_it_is_indented(line_break: str) -> None:
    lines = ["[client]", "user=app", "password=tulip9", *["# a long file"] * 500]
    assert PLACEHOLDER.sub("*", known("\n".join(lines)).redactor().text(f"<{line_break.join(lines)}>")) == "<*>"


def test_the_object_in_the_error_for_a_patch_of_a_secret_is_hidden() -> None:
    quoted = {
        kind: json.dumps(json.dumps({"data": {"a": "b"}, "kind": kind}, separators=",:")) for kind in ("Secret", "A")
    }
    assert (
        SecretValues(has_digests=False).redactor().text(f"patch: Invalid value: {quoted['Secret']}: why")
        == "patch: Invalid value: (hidden): why"
    )
    assert (
        known().redactor().text(f"patch: Invalid value: {quoted['A']}: why")
        == f"patch: Invalid value: {quoted['A']}: why"
    )


def test_a_key_without_its_end_does_not_hide_the_rest_of_a_log() -> None:
    log = "-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBgkqhkiG9w0BAQEFAASC\npanic: no key"
    assert PLACEHOLDER.sub("*", known().redactor().text(log)) == "*\npanic: no key"


def test_a_value_that_matches_everywhere_hides_no_other_from_the_search() -> None:
    assert "tulip9" not in known("xxxxxxxx", "rose-tulip9").redactor().text("x" * 100_000 + " rose-tulip9")


def test_a_file_whose_lines_begin_with_a_quote_is_hidden_in_json() -> None:
    value = json.dumps({"password": "tulip9"}, indent=2)
    assert PLACEHOLDER.sub("*", known(value).redactor().text(json.dumps(json.dumps(value)))) == r'"\"*\""'


def annotation(name: str, text: str) -> str:
    secret = {"metadata": {"annotations": {name: text}}, "data": {"ssh-key": base64.b64encode(b"rose").decode()}}
    known().redactor().secret(secret)
    return secret["metadata"]["annotations"][name]


@pytest.mark.parametrize("text", ["yes", "40", "password,ssh-key", "0.0.14", "2027-01-05T10:00:00Z", ""])
def test_an_annotation_of_a_secret_stays_if_it_is_a_scalar_or_lists_keys(text: str) -> None:
    assert annotation("secret-generator.example.com/type", text) == text


@pytest.mark.parametrize(
    ("name", "text"),
    [
        *((name, "hunter") for name in ("previous-password", "password.example.com/admin", "example.com/mysql-root")),
        *((name, "hunter") for name in ("webhook", "old-password-and-name")),
        *(("name", text) for text in ("correct-horse-battery", "db://app:hunter@db", "hunter2", "4711", "sunshine")),
        ("name", "rose-bush"),
    ],
)
def test_any_other_annotation_of_a_secret_is_hidden(name: str, text: str) -> None:
    assert PLACEHOLDER.fullmatch(annotation(name, text))


def test_large_files_do_not_crowd_out_the_password_of_a_url(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(secrets, "_MAX_BLOBS", 20)
    files = ("\n".join(f"password={number}{line}" + "x" * 60 for line in range(10)) for number in range(5))
    assert "tulip" not in known("db://app:tulip-nine@db", *files).redactor().text("login with tulip-nine")
