"""The pytest plugin: `apiserver_session` runs for the whole session, and `apiserver` resets it before each test."""

from __future__ import annotations

# ruff: noqa: PLC0415 (a pytest run that does not use crdkit imports as little as possible)
import warnings
from collections.abc import Generator
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.testing.errors import NotReady, Rejected, SimulationWarning, UnusedFaultWarning

if TYPE_CHECKING:
    from pathlib import Path

    from crdkit.testing.server import Server

_OPTION_NAMES: Final = "In pytest, --exec is the ini option crdkit_exec, and --exec-allow is crdkit_exec_allow."
_OPTIONS: Final = pytest.StashKey[dict[str, Any]]()
_SERVER: Final = pytest.StashKey["Server"]()
_VERSION_WARNINGS: Final = pytest.StashKey[list[str]]()
_START_FAILURE: Final = pytest.StashKey[str]()
_REDIRECTION: Final = pytest.StashKey[ExitStack]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the options."""
    early = "start the test server before collection, and point all Kubernetes clients at it"
    parser.getgroup("crdkit").addoption("--crdkit-autostart", action="store_true", help=early)
    parser.addini("crdkit_autostart", early, type="bool")
    parser.addini("crdkit_crds", "manifest files or directories that every `apiserver` test starts with", type="paths")
    parser.addini("crdkit_kube_version", "Kubernetes version that `apiserver` emulates")
    parser.addini("crdkit_feature_gates", "feature gates of `apiserver`, as NAME=BOOL,...")
    parser.addini("crdkit_runtime_config", "optional APIs of `apiserver`, as GROUP/VERSION=BOOL,...")
    parser.addini("crdkit_simulate", "whether workloads in `apiserver` get pods and become ready", type="bool")
    parser.addini("crdkit_simulation_rules", "YAML file with rules for the pods in `apiserver`")
    parser.addini("crdkit_exec", "programs that run in place of containers, as IMAGE=COMMAND", type="linelist")
    parser.addini("crdkit_exec_allow", "outside addresses that programs may reach, as HOST:PORT", type="linelist")
    parser.addini("crdkit_skip_unresolved_webhooks", "whether to skip webhooks that have no server", type="bool")
    parser.addini("crdkit_enable_admission_plugins", "admission plugins to add to the defaults", type="args")
    parser.addini("crdkit_timeout", "seconds that the wait methods of `apiserver` wait by default")


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """With ``crdkit_autostart``, redirect clients before any ``conftest.py`` or test module creates one on import."""
    if early_config.known_args_namespace.crdkit_autostart or early_config.getini("crdkit_autostart"):
        _read_options(early_config)
        try:
            server = _session_server(early_config)
        except pytest.fail.Exception as error:
            raise pytest.UsageError(error.msg) from None
        redirection = ExitStack()
        redirection.enter_context(server.redirect_clients())
        early_config.add_cleanup(redirection.close)


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    """Validate the ini options. Runs last, because other plugins may generate the CRD files."""
    _read_options(config)


def _read_options(config: pytest.Config) -> None:
    options: dict[str, Any] = {}
    version_warnings = config.stash[_VERSION_WARNINGS] = []
    for name, parse in (
        ("kube_version", partial(KubeVersion.parse, warn=version_warnings.append)),
        ("feature_gates", _parse_feature_gates),
        ("runtime_config", _parse_runtime_config),
        ("simulate", bool),
        ("simulation_rules", (config.inipath.parent if config.inipath else config.rootpath).joinpath),
        ("exec", _parse_commands),
        ("exec_allow", _parse_routes),
        ("skip_unresolved_webhooks", bool),
        ("enable_admission_plugins", tuple),
        ("timeout", float),
    ):
        try:
            if value := config.getini(f"crdkit_{name}"):
                options[name] = parse(value)
        except ValueError as error:
            raise pytest.UsageError(f"crdkit_{name}: {error}") from error
    if "exec_allow" in options and "exec" not in options:
        raise pytest.UsageError("crdkit_exec_allow needs crdkit_exec")
    if "feature_gates" in options or "runtime_config" in options:
        _check_gates(options)
    config.stash[_OPTIONS] = options
    for path in config.getini("crdkit_crds"):
        if not path.exists():
            raise pytest.UsageError(f"crdkit_crds: {path} does not exist")


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Report an unknown Kubernetes release. A Python warning would fail a suite that turns warnings into errors."""
    for message in config.stash.get(_VERSION_WARNINGS, []):
        terminalreporter.write_line(f"warning: {message}", yellow=True)


def _parse_feature_gates(value: str) -> dict[str, bool]:
    from crdkit.apimachinery.scheme.runtime_config import parse_feature_gates

    return parse_feature_gates(value.split())


def _parse_runtime_config(value: str) -> dict[str, bool]:
    from crdkit.apimachinery.scheme.runtime_config import parse_runtime_config

    return parse_runtime_config(value.split())


def _parse_commands(lines: list[str]) -> dict[str, str]:
    from crdkit.simulation.programs.options import parse_commands, resolve_commands

    commands = parse_commands(lines)
    resolve_commands(commands)  # reports a missing program before any test starts
    return commands


def _parse_routes(lines: list[str]) -> dict[str, str]:
    from crdkit.simulation.programs.options import parse_routes, resolve_routes

    routes = parse_routes(lines)
    resolve_routes(routes)  # reports a malformed address before any test starts
    return routes


def _check_gates(options: dict[str, Any]) -> None:
    from crdkit.apimachinery.scheme.runtime_config import configure

    gates = options.get("feature_gates", {})
    apis = options.get("runtime_config", {})
    try:  # The server issues the warnings when it starts.
        configure(options.get("kube_version", DEFAULT), gates, apis, lambda _: None)
    except ValueError as error:
        raise pytest.UsageError(f"crdkit_feature_gates or crdkit_runtime_config: {error}") from error


@pytest.fixture(scope="session")
def apiserver_session(pytestconfig: pytest.Config, request: pytest.FixtureRequest) -> Server:
    """Provide the API server that all tests of the session share, without resetting it.

    Use it in session- or module-scoped fixtures. Call its `checkpoint` method to make their changes survive the
    reset that `apiserver` performs before each test.
    """
    server = _session_server(pytestconfig)
    if server.simulates:
        request.addfinalizer(lambda: _warn_of_simulation(server.simulation.setup_warnings()))  # noqa: PT021
    return server


@pytest.fixture
def apiserver(apiserver_session: Server, request: pytest.FixtureRequest) -> Server:
    """Provide a Kubernetes API server in a clean state, and point Kubernetes clients at it during the test.

    It holds the default objects, the manifests in the ``crdkit_crds`` ini option, and anything saved with
    `checkpoint`. The ini options ``crdkit_kube_version``, ``crdkit_simulate`` and ``crdkit_timeout`` configure it.
    """
    apiserver_session.reset()
    if request.node.stash.get(_SERVER, None) is not apiserver_session:  # requested dynamically, or overridden
        _redirect(request.node, apiserver_session)
    request.addfinalizer(partial(_warn_of_omissions, apiserver_session))  # noqa: PT021 (keeps the return type in the docs)
    return apiserver_session


def _warn_of_omissions(server: Server) -> None:
    for fault in server.faults.unused():
        warnings.warn(f"no request met the injected {fault}", UnusedFaultWarning, stacklevel=1)
    if server.simulates:
        _warn_of_simulation([*server.simulation.gaps(), *server.simulation.last_output(running=False)])


def _warn_of_simulation(lines: list[str]) -> None:
    for line in lines:
        warnings.warn(line, SimulationWarning, stacklevel=1)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Point Kubernetes clients at the test server before any fixture runs, since one may start an operator."""
    if "apiserver_session" in getattr(item, "fixturenames", ()):
        _redirect(item, _session_server(item.config))


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> Generator[None, object, object]:
    """Make sure that the teardown code of a fixture that uses `apiserver_session` connects to the test server.

    A session- or module-scoped fixture may be torn down after a test that does not use the server. Its Kubernetes
    clients would otherwise load the user's real kubeconfig.
    """
    server = request.config.stash.get(_SERVER, None)
    if server is None or request.scope == "function" or "apiserver_session" not in request.fixturenames:
        return (yield)
    redirection = ExitStack()
    request.addfinalizer(redirection.close)  # Finalizers run in reverse order.
    try:
        return (yield)
    finally:
        request.addfinalizer(lambda: redirection.enter_context(server.redirect_clients()))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None]:
    """Stop pointing Kubernetes clients at the test server, once the test's fixtures have been torn down."""
    with item.stash.get(_REDIRECTION, ExitStack()):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the last requests, rejections and output of programs to the report of a failed test."""
    report = yield
    if report.failed and (server := item.stash.get(_SERVER, None)):
        report.sections.append(("apiserver requests", server.request_log()))
        if server.simulates and (output := server.simulation.last_output()):
            report.sections.append(("apiserver programs", "\n".join(output)))
    return report


def _redirect(item: pytest.Item, server: Server) -> None:
    item.stash[_SERVER] = server
    item.stash.setdefault(_REDIRECTION, ExitStack()).enter_context(server.redirect_clients())


def _session_server(config: pytest.Config) -> Server:
    """Return the server of this pytest process, starting it on first use."""
    if _START_FAILURE in config.stash:  # Another attempt for each test would take as long, and fail too.
        pytest.fail(config.stash[_START_FAILURE], pytrace=False)
    if _SERVER not in config.stash:
        from crdkit.testing.server import Server

        with ExitStack() as cleanup:
            server = cleanup.enter_context(Server(**config.stash[_OPTIONS]))
            if failure := _install(server, config.getini("crdkit_crds")):
                config.stash[_START_FAILURE] = failure
                pytest.fail(failure, pytrace=False)
            config.stash[_SERVER] = server
            config.add_cleanup(cleanup.pop_all().close)
    return config.stash[_SERVER]


def _install(server: Server, paths: list[Path]) -> str:
    """Apply the manifests that every test starts with. Return a message if their programs cannot become ready."""
    if paths:
        try:
            server.apply(paths)
            server.checkpoint()
        except NotReady as error:
            return f"the programs in crdkit_crds cannot become ready:\n{error}\n{_OPTION_NAMES}"
        except Rejected as error:
            error.add_note(server.request_log())  # No test has this server yet, so no report would show its log.
            raise
    return ""
