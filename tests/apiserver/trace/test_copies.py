"""The one rule finds a password however it is embedded, quoted or cut, and leaves names readable."""

import base64
import gc
import json
import random
import string
from collections.abc import Callable
from typing import Final
from urllib.parse import quote

import pytest
import re2

from crdkit.apiserver.trace.secrets import SecretValues
from crdkit.explore.verdicts.differences import contrast
from tests.support.apiserver.hiding import ENCODINGS, QUOTINGS, known, starred, survivors
from tests.support.instances import track

ALPHANUMERIC: Final = string.ascii_letters + string.digits
ALPHABETS: Final = (
    ALPHANUMERIC,
    string.ascii_lowercase + string.digits,
    "0123456789abcdef",
    ALPHANUMERIC + "+/",
    ALPHANUMERIC + string.punctuation,
    ALPHANUMERIC + "&<>'\"\\%$ éп" * 3,
)
CONTAINERS: Final[dict[str, Callable[[str], str]]] = {
    "alone": lambda password: password,
    "URL": lambda password: f"postgres://app:{quote(password, safe='')}@orders-db:5432/orders?sslmode=require",
    "JSON": lambda password: json.dumps({"user": "app", "password": password, "port": 5432}),
    "lines": lambda password: f"DB_USER=app\nDB_PASSWORD={password}\nDB_HOST=orders-db\n",
}
CONFIGURATION: Final = """\
apiVersion: v1beta1
kind: ClusterRoleBinding
metadata: {name: orders-db-0, namespace: production-east, creationTimestamp: "2027-01-05T10:00:00Z"}
server: https://prometheus.monitoring.svc.cluster.local:9090/api/v1/write
image: ghcr.io/example/orders-service:1.24.3
passwordFile: /etc/credentials/password.txt
password_encryption: scram-sha-256
charset: utf8mb4_general_ci
maxOpenConnections: 100
timeToLive: 30s
healthcheck: lightweight
client_id: Zr8kQ2vXw9LpT4mN
"""


@pytest.mark.safety
@pytest.mark.parametrize("container", CONTAINERS)
@pytest.mark.parametrize("seed", range(3))
def test_no_generated_password_survives(container: str, seed: int) -> None:
    rng = random.Random(f"{container} {seed}")
    for alphabet in ALPHABETS * 2:
        password = "".join(rng.choices(alphabet, k=rng.randint(12, 40))).strip()
        value = CONTAINERS[container](password)
        values = known(value)
        for name, quoting in QUOTINGS.items():
            outer = rng.choice(list(QUOTINGS.values()))
            for text in (f"login with {password} failed", f"login with {value} failed"):
                for wrap in (lambda text: text, outer):
                    hidden = starred(values, wrap(quoting(text)))
                    frame = wrap(quoting("login with \n failed"))
                    assert "•" in hidden, (name, password, hidden)
                    assert survivors(password, hidden, frame) == [], (name, password, hidden)
        for name, encoding in ENCODINGS.items():
            copy = encoding(password.encode())
            hidden = starred(values, copy)
            assert len(hidden) <= 16, (name, password, hidden)


@pytest.mark.parametrize("value", ["!@#$%^&*", "a!b@c#d$", "пароль", "10.0.0.1", "<&>'\"<&>", "密码密码", "[cluster]"])
@pytest.mark.parametrize("quoting", QUOTINGS)
def test_a_value_that_is_mostly_punctuation(value: str, quoting: str) -> None:
    hidden = starred(known(value), QUOTINGS[quoting](f"first {value} last"))
    assert hidden.count("•") == 1
    assert not any(character.isalnum() for character in hidden.partition("first")[2].partition("•")[0].strip("\\ +"))
    assert not set(hidden.partition("•")[2].partition("last")[0]) & set(value) - set("'\"")
    ordinary = "a group of b, c and d at 10:00:01 & more!"
    assert starred(known(value), ordinary) == ordinary


@pytest.mark.parametrize(
    "value",
    [
        "mysql://app:tulip-nine@db/orders",
        "app:tulip-nine@tcp(db:3306)/orders",
        "host=db password=tulip-nine dbname=orders",
        "Server=db;Pwd=tulip-nine;Database=orders",
        "jdbc:postgresql://db/orders?password=tulip-nine&ssl=true",
        "default_user = app\ndefault_pass = tulip-nine\n",
        "db:\n  password: 'tulip-nine'\n",
        "<server><password>tulip-nine</password></server>",
        json.dumps({"config": json.dumps({"apiKey": "tulip-nine"}), "url": "x"}),
    ],
)
def test_a_password_inside_a_value_is_hidden(value: str) -> None:
    assert starred(known(value), "app cannot log in with tulip-nine") == "app cannot log in with •"


def test_each_line_of_a_configuration_file_is_hidden() -> None:
    assert {starred(known(CONFIGURATION), line) for line in CONFIGURATION.splitlines()} == {"•"}
    assert starred(known(CONFIGURATION), f"<{CONFIGURATION}>") == "<•\n>"


@pytest.mark.parametrize(
    "value",
    [
        "Basic ZGVwbG95Ok1vb25saWdodDIwMjQ=",
        '{"auths": {"registry.example.com": {"auth": "ZGVwbG95Ok1vb25saWdodDIwMjQ="}}}',
        "smtp://ops@example.com:Moonlight2024@mail:587",
        "amqp://app:Moonlight2024@mq-0,amqp://app:other-word@mq-1",
        "amqp://app:other-word@mq-0,amqp://app:Moonlight2024@mq-1",
        "DB_PASSWORD_PROD=Moonlight2024\nPASSWORD_ENCRYPTION=scram-sha-256",
        "# A password protects it.\nrequirepass Moonlight2024",
        "password: >-\n  Moonlight2024\nuser: deploy",
        "machine git login deploy password Moonlight2024",
    ],
)
def test_a_password_of_words_is_hidden(value: str) -> None:
    assert starred(known(value), "app cannot use Moonlight2024") == "app cannot use •"


def test_the_password_of_a_directive_is_hidden() -> None:
    assert starred(known("requirepass winter-garden\nrequire-token=enabled\n"), "got winter-garden") == "got •"


def test_a_generated_name_of_an_object_stays_readable() -> None:
    values = known("host=tenant-x7k2q9f4z8.default.svc\ntoken=Zr8kQ2vXw9LpT4mN")
    values.add_name("tenant-x7k2q9f4z8")
    assert starred(values, "tenant-x7k2q9f4z8.default.svc Zr8kQ2vXw9LpT4mN") == "tenant-x7k2q9f4z8.default.svc •"


@pytest.mark.parametrize("key", ["provider", "password"])
def test_a_word_in_a_name_is_hidden_where_it_stands_alone(key: str) -> None:
    values = SecretValues()
    values.add_secret({"stringData": {key: "rabbitmq"}})
    values.add_name("rabbitmq-system")
    assert starred(values, "rabbitmq-system uses rabbitmq") == "rabbitmq-system uses •"


@pytest.mark.parametrize("value", ["correct-horse-battery-staple", "Zr8kQ2vXw9LpT4mNc5HjB7sD", CONFIGURATION.strip()])
@pytest.mark.parametrize("length", [4, 7, 12, 14])
@pytest.mark.parametrize("ellipsis", ["...", " ... ", "…"])
def test_a_copy_that_was_shortened_is_hidden(value: str, length: int, ellipsis: str) -> None:
    hidden = starred(known(value), f"got {value[:length]}{ellipsis}{value[-length:]}!")
    assert [word for word in hidden.replace("•", " ").split() if any(map(str.isalnum, word))] == ["got"]


@pytest.mark.parametrize("alphabet", ALPHABETS[:5])
@pytest.mark.parametrize("position", [100, 101, 150])
def test_the_middle_of_a_value_is_hidden_in_a_comparison(alphabet: str, position: int) -> None:
    value = "".join(random.Random(position).choices(alphabet, k=300))
    for text in (value, base64.b64encode(value.encode()).decode()):
        shown = contrast(text, f"{text[:position]}~{text[position + 1 :]}")
        assert survivors(text, starred(known(value), shown), contrast("", "")) == []


def test_the_last_lines_of_a_file_and_of_an_unknown_key_are_hidden() -> None:
    assert starred(known(CONFIGURATION), CONFIGURATION[205:]).count("\n") <= 1
    line = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASC"
    assert starred(known(), f"| {line}\n| Dtu9\n| -----END PRIVATE KEY-----\npanic") == "| •\npanic"


@pytest.mark.safety
def test_each_of_many_similar_files_is_hidden_whole() -> None:
    files = [CONFIGURATION.replace("100", f"tenant{number}") for number in range(300)]
    values = known(*files)
    assert {starred(values, file) for file in files} == {"•\n"}


def test_copies_have_the_placeholder_of_their_value() -> None:
    values = known("rose&tulip9")
    copies = "rose&tulip9", "rose%26tulip9", "cm9zZSZ0dWxpcDk="
    assert len({values.redactor().text(copy) for copy in copies}) == 1


@pytest.mark.parametrize(
    ("value", "unit"),
    [
        ("x" * 70 + "y", "x"),
        ("a-" * 5000 + "b", "a-"),
        ("aaaaaa-b", "\\aaaaaa"),
        ("a b c d e f", "a\\n"),
        ("!" * 40 + "?", "!"),
        ("tulip-nine", "a..."),
        ("tulip-nine", "1 "),
    ],
)
def test_a_repetitive_text_does_not_stop_the_search(value: str, unit: str) -> None:
    assert starred(known(value, "rose-tulip9"), unit * 20_000 + " then rose-tulip9").endswith("then •")


def test_the_patterns_for_forgotten_values_are_freed(monkeypatch: pytest.MonkeyPatch) -> None:
    values = known("rose-tulip9")
    patterns = track(monkeypatch, re2._Regexp)
    for number in range(20):
        values.add_secret({"stringData": {"key": f"rose-tulip{number}"}})
        assert starred(values, f"rose-tulip{number}") == "•"
        values.mark()
        values.forget_earlier()
    gc.collect()
    assert len(patterns) <= 1  # That for the signs of tokens and keys stays.
