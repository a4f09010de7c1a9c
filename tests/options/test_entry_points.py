"""Every declared option reaches the server from every entry point that has it."""

import pydoc
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.cli import serving
from crdkit.options.declarations import OPTIONS, EntryPoint, Option, Options, ServerOptions, options_of
from crdkit.options.syntax import FLAG
from crdkit.options.values import DEFAULT_OPTIONS
from crdkit.simulation.programs.options import resolve_commands
from crdkit.testing import Server
from crdkit.testing.envtest import apiserver_flags, assets
from crdkit.testing.envtest.apiserver_flags import OPTIONS_BY_FLAG
from crdkit.testing.envtest.flag_table import FLAGS
from crdkit.testing.plugin import fixtures
from tests.support.cli.commands import crdkit

TEXTS = {
    "VERSION": "1.34",
    "NAME=BOOL,...": "EnvFiles=false",
    "API=BOOL,...": "api/beta=true",
    "IMAGE[#CONTAINER]=COMMAND": "app=sh",
    "[NAME:PORT=]HOST:PORT": "localhost:80",
    "NAME.NAMESPACE=HOST:PORT": "a.b=localhost:80",
    "DURATION": "77m",
    "CIDR[,CIDR]": "10.7.0.0/16",
    "IP": "192.0.2.7",
    "ADDRESS": "192.0.2.7",
    "TYPE": "none",
    "FIRST-LAST": "7-77",
    "NAME,...": "LimitRanger",
    "MODE,...": "AlwaysAllow",
    "API_VERSION": "v1",
    "CLAIM=VALUE": "a=b",
    "URL": "https://127.0.0.1:1",
}
"""A value for each placeholder for which a number will not do."""
CONTENTS = {
    "simulation_rules": "[]",
    "audit_policy_file": "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}",
}


def each_option(entry_point: EntryPoint) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("option", options_of(entry_point), ids=lambda option: option.name)


KEYWORDS = [OPTIONS[name] for name in ServerOptions.__annotations__]


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[Options]:
    """Collect the options of each server that is about to start, and end its command instead."""
    collected = []

    def configured(flags: Options, *_arguments: object, **_keywords: object) -> None:
        collected.append(flags)
        sys.exit(0)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(serving, "configured", configured)
    monkeypatch.setattr(serving, "create_console", lambda *_: None)
    return collected


def text_of(option: Option) -> str:
    """Return a value that is not the default, and create the file that it names."""
    if bool in option.syntax.types and not option.syntax.collection:
        return "false" if option.default else "true"
    if option.syntax.path == "input":
        Path(option.name).write_text(CONTENTS.get(option.name, ""))
    return str(Path(option.name).absolute()) if option.syntax.path else TEXTS.get(option.syntax.placeholder, "77")


def value_of(option: Option) -> Any:
    text = text_of(option)
    if text in ("true", "false"):
        return text == "true"
    return option.syntax.read([text] if option.syntax.collection else text)


def with_needs(option: Option) -> list[Option]:
    needed = [option]
    for known in needed:
        needed += [OPTIONS[name] for name in known.needs if OPTIONS[name] not in needed]
    return needed


def arguments(options: list[Option]) -> Iterator[str]:
    for option in options:
        if option.syntax is FLAG:
            yield option.flag if value_of(option) else option.negative_flag
        else:
            yield f"{option.flag}={text_of(option)}"


def check_arrival(option: Option, options: Options) -> None:
    found = options[option.name]
    expected = value_of(option)
    assert expected != DEFAULT_OPTIONS[option.name]
    if isinstance(found, KubeVersion):
        assert str(found) == expected
    elif option.name == "exec":
        assert resolve_commands(found) == resolve_commands(expected)
    elif isinstance(found, list | tuple):
        assert str(found[-1]) == expected[0]
    else:
        assert found == expected


def run_command(*words: str) -> None:
    result = crdkit(*words)
    assert result.exit_code == 0, result.output


@each_option(EntryPoint.SERVE)
def test_serve(option: Option, started: list[Options]) -> None:
    run_command("serve", *arguments(with_needs(option)))
    check_arrival(option, started[0])


@each_option(EntryPoint.RUN)
def test_run(option: Option, started: list[Options]) -> None:
    run_command("run", *arguments(with_needs(option)), "--", "true")
    check_arrival(option, started[0])


@each_option(EntryPoint.UI)
def test_ui(option: Option, started: list[Options]) -> None:
    run_command("ui", *arguments(with_needs(option)))
    check_arrival(option, started[0])


@each_option(EntryPoint.ENVTEST)
def test_envtest(option: Option, started: list[Options], monkeypatch: pytest.MonkeyPatch) -> None:
    passed_on = []

    def run(_command: object, stand_ins: assets.Assets, *_: object, trace_file: Path | None, **_others: object) -> int:
        passed_on.extend([f"--kube-version={stand_ins.version}", *stand_ins.server_options])
        if trace_file:
            passed_on.append(f"--trace-file={trace_file}")
        return 0

    monkeypatch.setattr("crdkit.testing.envtest.runner.run", run)
    run_command("envtest", *arguments(with_needs(option)), "--", "true")
    run_command("serve", *passed_on)
    check_arrival(option, started[0])


@each_option(EntryPoint.KUBE_APISERVER)
def test_stand_in(option: Option, started: list[Options]) -> None:
    flags = [f"--{name}={text_of(other)}" for name, other in OPTIONS_BY_FLAG.items() if other in with_needs(option)]
    companion = OPTIONS_BY_FLAG.get(FLAGS[option.upstream_name or option.flag.removeprefix("--")].companion)
    values = apiserver_flags.parse([*arguments([companion] if companion else []), *flags], DEFAULT)
    own = [other for other in with_needs(option) if EntryPoint.KUBE_APISERVER not in other.where]
    run_command("serve", *apiserver_flags.translate(values, DEFAULT, DEFAULT), *arguments(own))
    check_arrival(option, started[0])


@pytest.mark.parametrize("option", KEYWORDS, ids=lambda option: option.name)
def test_server(option: Option, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    server = Server(**{given.name: value_of(given) for given in with_needs(option)})
    check_arrival(option, server._options)


@each_option(EntryPoint.PYTEST)
def test_pytest(option: Option, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    lines = [f"{given.setting} = {text_of(given)}" for given in with_needs(option)]
    Path("pytest.ini").write_text("\n".join(["[pytest]", *lines]).replace(f"{tmp_path}/", ""))
    config = pytest.Config.fromdictargs({"plugins": []}, ["-s", "-p", fixtures.__name__])
    try:
        fixtures.pytest_configure(config)
        options = Server(**config.stash[fixtures._OPTIONS])._options
        check_arrival(option, options | {"trace_file": fixtures._chosen_trace_file(config)})
    finally:
        config._ensure_unconfigure()


def test_the_help_of_server_describes_each_keyword() -> None:
    text = pydoc.render_doc(Server)
    assert [option.name for option in KEYWORDS if f"{option.name}: {option.help}" not in text] == []


@pytest.mark.slow
def test_keywords_change_a_running_server(tmp_path: Path) -> None:
    log = tmp_path / "audit.log"
    with Server(
        service_cluster_ip_range="10.96.0.0/12",
        disable_admission_plugins=["NamespaceLifecycle"],
        audit_log_path=str(log),
    ) as server:
        server.reset()
        assert server.get("Service", "kubernetes")["spec"]["clusterIP"] == "10.96.0.1"
        assert server.request("POST", "/api/v1/namespaces/missing/secrets", {"metadata": {"name": "a"}}).code == 201
    assert "/namespaces/missing/secrets" in log.read_text()


def test_server_looks_up_a_program_only_once(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    Path("manager").touch(0o700)
    assert Server(exec={"app": "./manager"})._options["exec"] == {"app": [str(tmp_path / "manager")]}


@pytest.mark.slow
def test_pytest_rejects_a_missing_file(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "pytest", "-o", "crdkit_audit_policy_file=missing"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert f"crdkit_audit_policy_file: {tmp_path / 'missing'} does not exist" in result.stderr


@pytest.mark.slow
def test_run_serves_the_console() -> None:
    result = subprocess.run(
        [sys.executable, "-m", "crdkit", "run", "--ui", "--", "true"], capture_output=True, text=True, check=True
    )
    assert "Console: http://127.0.0.1:" in result.stderr


@pytest.mark.parametrize(
    ("keywords", "error", "message"),
    [
        ({"simulated": True}, TypeError, "unexpected keyword argument 'simulated'"),
        ({"host": "example.com"}, TypeError, "unexpected keyword argument 'host'"),
        ({"event_ttl": "1h"}, TypeError, "event_ttl must be int or float"),
        ({"api_audiences": "a"}, TypeError, "api_audiences must be a sequence of str"),
        ({"authorization_mode": "rbac"}, ValueError, "is not one of AlwaysAllow, AlwaysDeny"),
        ({"service_node_port_range": "9-1"}, ValueError, "service_node_port_range: expected a port range"),
        ({"service_resolver": {"a": "b"}}, ValueError, "is not of the form"),
        ({"tls": False, "client_ca_file": "ca.crt"}, ValueError, "client_ca_file needs TLS"),
        ({"pod_startup_time": 1}, ValueError, "pod_startup_time needs simulate"),
        ({"simulate": False, "exec": {"app": "sh"}}, ValueError, "exec cannot be used if simulate is false"),
    ],
)
def test_server_rejects_invalid_keywords(keywords: dict[str, Any], error: type[Exception], message: str) -> None:
    with pytest.raises(error, match=message):
        Server(**keywords)
