"""A password inside a value is hidden whatever the format of the value, and names stay readable."""

import base64
import json
from typing import Any, Final

import pytest

from crdkit.apiserver.observability.trace_export import _without_secrets
from crdkit.apiserver.trace.secrets import PLACEHOLDER, SecretValues
from tests.support.apiserver.hiding import ENCODINGS, QUOTINGS, known, starred, survivors

FORMATS: Final = {
    "JDBC": "jdbc:oracle:thin:scott/{}@db",
    "URL": "postgres://app:{}@db/orders",
    "pgpass": "# host:port:database:user:password\ndb:5432:orders:app:{}\n",
    "netrc": "machine git login app password {} account ops",
    "properties": "db.user app\ndb.login {}\n",
    "XML": '<user name="app" credential="{}"/>',
    "CSV": "app,{},admin",
    "command": "mysql -u app -p {} orders",
}
PASSWORDS: Final = ("Tiger2024", "open the old door", "hunter", "tulip9x", "a!b#c$", "S99+&p", "ab !cd", "пароль")


@pytest.mark.safety
@pytest.mark.parametrize("password", PASSWORDS)
@pytest.mark.parametrize("form", FORMATS)
def test_a_password_that_is_logged_alone(form: str, password: str) -> None:
    values = known(FORMATS[form].format(password))
    assert starred(values, f"got {password} now") == "got • now"
    for name, quoting in QUOTINGS.items():
        hidden = starred(values, quoting(f"got {password} now"))
        assert "•" in hidden, name
        assert survivors(password, hidden, quoting("got \n now")) == [], name
    for name, encoding in ENCODINGS.items():
        assert starred(values, encoding(password.encode())).removeprefix("[]byte").strip("[]{}") == "•", name


@pytest.mark.parametrize("password", ["hunter", "Zr8kQ2vXw9LpT4mN" * 5])
def test_a_password_that_a_value_has_only_in_base64(password: str) -> None:
    auth = base64.b64encode(f"app:{password}".encode()).decode()
    assert starred(known(json.dumps({"auths": {"r.io": {"auth": auth}}})), f"got {password}") == "got •"


@pytest.mark.parametrize("text", ["Tige...", "...2024", "VGln...", "Tiger202", "iger2024"])
def test_a_password_that_was_cut(text: str) -> None:
    assert starred(known("scott/Tiger2024@db"), text).strip(".") == "•"


def test_a_password_at_the_end_of_a_large_file_and_of_a_long_log() -> None:
    file = "".join(f"password{number} = setting{number}\n" for number in range(1000)) + "login app hunter"
    log = "all is well\n" * 2000
    assert starred(known(file), f"{log}got hunter") == f"{log}got •"


def exported(values: SecretValues, **fields: Any) -> Any:
    (line,) = _without_secrets([json.dumps(fields, separators=(",", ":")).encode() + b"\n"], values.redactor())
    return json.loads(PLACEHOLDER.sub("•", line.decode()))


def test_a_trace_line_that_has_only_a_piece() -> None:
    assert exported(known("scott/Tiger2024@db"), message='bad "Tiger2024"') == {"message": 'bad "•"'}


@pytest.mark.parametrize("value", ["postgres", "postgres://app:hunter@db"])
def test_the_name_and_the_image_of_a_container_stay_readable(value: str) -> None:
    container = {"name": "postgres", "image": "docker.io/library/postgres:16", "args": ["postgres"]}
    assert exported(known(value), object=container) == {"object": container | {"args": ["•"]}}


def test_a_password_is_hidden_even_in_a_name() -> None:
    values = known("scott/tiger2024@db")
    values.add_name("job-tiger2024")
    container = {"name": "job-tiger2024", "image": "r.io/app:tiger2024"}
    assert exported(values, object=container, name="job-tiger2024") == {
        "object": {"name": "job-•", "image": "r.io/app:•"},
        "name": "job-•",
    }


def test_objects_kinds_fields_and_keys_stay_readable() -> None:
    values = SecretValues()
    manifest = "kind: Deployment\nreplicas: 2\nhost: orders-db:5432\nfile: settings.yaml\nsince: 2027-01-05T10:00:00Z"
    values.add_secret({"data": {"settings.yaml": base64.b64encode(manifest.encode()).decode()}})
    values.add_name("/registry/deployments/default/orders-db")
    obj = {"kind": "Deployment", "spec": {"replicas": 2}, "since": "2027-01-05T10:00:01Z"}
    message = "Deployment default/orders-db has spec.replicas from settings.yaml at orders-db:5432"
    assert exported(values, object=obj, message=message) == {"object": obj, "message": message}


def test_a_password_that_a_client_has_taken_for_a_name_stays_hidden() -> None:
    assert exported(known("db://app:xkqzjwvbrtpl@db"), code=404, name="xkqzjwvbrtpl")["name"] == "•"
    values = known("TOKEN=hq7w2n9x4kd8")
    values.add_name("hq7w2n9x4kd8")
    assert starred(values, "got hq7w2n9x4kd8") == "got •"


@pytest.mark.parametrize("password", ["Password!", "orders-db-9", "secret orders", "cluster"])
def test_a_password_that_has_a_name_is_hidden_whole(password: str) -> None:
    values = known(f"db://app:{password}@db")
    values.add_name("orders-db")
    assert starred(values, f"got {password}") == "got •"
