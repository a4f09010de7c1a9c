"""The pytest plugin: `apiserver_session` runs for the whole session, and `apiserver` resets it before each test.

PYTEST_DONT_REWRITE, or a second run of pytest in one process would warn that this module is imported already.
"""

# ruff: noqa: PLC0415 (a pytest run that does not use crdkit imports as little as possible)
from __future__ import annotations

import logging
import os
import time
import warnings
from collections.abc import Generator
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import pytest

from crdkit.options.declarations import OPTIONS, EntryPoint, Option, ServerOptions, options_of
from crdkit.options.syntax import output_path
from crdkit.testing.plugin import isolation, output_hooks, teardown

if TYPE_CHECKING:
    from crdkit.testing.plugin.reports import TestTrace  # noqa: F401 (the type of a stash key)
    from crdkit.testing.plugin.users import Users
    from crdkit.testing.server import Server

pytest_plugins = [isolation.__name__, output_hooks.__name__, teardown.__name__]

_OPTION_NAMES: Final = "In pytest, --exec is the ini option crdkit_exec, and --exec-allow is crdkit_exec_allow."
_OPTIONS: Final = pytest.StashKey[dict[str, Any]]()
_SERVER: Final = pytest.StashKey["Server"]()
_USERS: Final = pytest.StashKey["Users"]()
_VERSION_WARNINGS: Final = pytest.StashKey[list[str]]()
_START_FAILURE: Final = pytest.StashKey[str]()
_REDIRECTION: Final = pytest.StashKey[ExitStack]()
_TRACE: Final = pytest.StashKey["TestTrace"]()
_RUN: Final = pytest.StashKey[tuple[float, int]]()
"""The start time and the ID of pytest's main process, which name the default trace file."""
_EARLIER_TRACE: Final = pytest.StashKey[tuple[int, int] | None]()
"""The `_identity` of the chosen trace file at the start of the run."""
_CAVEATS: Final = "crdkit_caveats"
"""The attribute of the report of a test that has passed."""
_SAVE_ERRORS: Final = "crdkit_save_errors"
"""The attribute of the report of its teardown."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the options."""
    early = "start the test server before collection, and point all Kubernetes clients at it"
    parser.getgroup("crdkit").addoption("--crdkit-autostart", action="store_true", help=early)
    parser.addini("crdkit_autostart", early, type="bool", default=None)
    trace_file = "where to write the trace of the API server, also for the tests that pass"
    parser.getgroup("crdkit").addoption("--crdkit-trace-file", metavar="PATH", help=trace_file)
    parser.addini("crdkit_crds", "manifest files or directories that every `apiserver` test starts with", type="paths")
    parser.addini("crdkit_timeout", "seconds that the wait methods of `apiserver` wait by default")
    for option in options_of(EntryPoint.PYTEST):
        description = f"{option.syntax.placeholder}: {option.help}".removeprefix(": ")
        parser.addini(option.setting, description, type=option.syntax.ini_type, default=None)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Protect a project that uses crdkit, before any ``conftest.py`` or test module creates a client on import.

    With ``crdkit_autostart``, such a client finds the test server.
    """
    if _is_configured(early_config) or isolation.is_needed_at_start(early_config):
        isolation.protect(early_config)
    if _has_autostart(early_config):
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
    """Validate the options. Runs last, because other plugins may generate the CRD files."""
    _read_options(config)
    worker_input = getattr(config, "workerinput", {})
    config.stash[_RUN] = worker_input.get("crdkit_run") or (time.time(), os.getpid())
    if path := _chosen_trace_file(config):
        from crdkit.testing.traces import files

        with _reading("crdkit_trace_file"):
            files.check(path)
        config.stash[_EARLIER_TRACE] = worker_input.get("crdkit_earlier_trace", _identity(path))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Let a worker of pytest-xdist know the run that it belongs to, so that all workers write one trace file."""
    node.workerinput["crdkit_run"] = node.config.stash[_RUN]
    node.workerinput["crdkit_earlier_trace"] = node.config.stash.get(_EARLIER_TRACE, None)


def _read_options(config: pytest.Config) -> None:
    """Keep the arguments for `Server` that the configuration has. Raises `pytest.UsageError`."""
    values = {option.name: _read_setting(config, option) for option in options_of(EntryPoint.PYTEST)}
    options = {name: values[name] for name in ServerOptions.__annotations__ if values.get(name) is not None}
    version_warnings = config.stash[_VERSION_WARNINGS] = []
    if "kube_version" in options:
        from crdkit.apimachinery.meta.version import KubeVersion

        with _reading("crdkit_kube_version"):
            options["kube_version"] = KubeVersion.parse(options["kube_version"], version_warnings.append)
    if options:
        _check_options(options)
    if timeout := config.getini("crdkit_timeout"):
        with _reading("crdkit_timeout"):
            options["timeout"] = float(timeout)
    config.stash[_OPTIONS] = options
    for path in config.getini("crdkit_crds"):
        if not path.exists():
            raise pytest.UsageError(f"crdkit_crds: {path} does not exist")


@contextmanager
def _reading(setting: str) -> Generator[None]:
    """Report a `ValueError` in a ``with`` block as a mistake in a setting."""
    try:
        yield
    except ValueError as error:
        raise pytest.UsageError(f"{setting}: {error}") from error


def _read_setting(config: pytest.Config, option: Option) -> Any:
    """Return the value of a server option, or None if it is not set. Paths are relative to the configuration file."""
    syntax = option.syntax
    with _reading(option.setting):
        text = config.getini(option.setting)
        if text in (None, "", []):
            return None
        value = syntax.read(text.split() if syntax.collection and isinstance(text, str) else text)
    if not syntax.path:
        return value
    directory = config.inipath.parent if config.inipath else config.rootpath
    paths = [directory / path for path in (value if syntax.collection else [value])]
    for path in paths:
        if syntax.path == "input" and not path.exists():
            raise pytest.UsageError(f"{option.setting}: {path} does not exist")
    return paths if syntax.collection else paths[0]


def _check_options(given: dict[str, Any]) -> None:
    """Report options that do not fit together, unknown gates and missing programs before any test starts."""
    from crdkit.options.values import InvalidOption, complete, emulated_release
    from crdkit.simulation.programs.options import resolve_programs

    try:
        options = complete(given, lambda option: option.setting)
        resolve_programs(options)
    except InvalidOption as error:
        raise pytest.UsageError(f"{error.option.setting}: {error.reason}") from error
    except ValueError as error:
        raise pytest.UsageError(str(error)) from error
    with _reading("crdkit_feature_gates or crdkit_runtime_config"):
        emulated_release(options, lambda _: None)  # The server issues the warnings when it starts.


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Report an unknown Kubernetes release, the caveats about the passes, and a trace that was not saved.

    A Python warning would fail a suite that turns warnings into errors.
    """
    lines = [f"warning: {message}" for message in config.stash.get(_VERSION_WARNINGS, [])]
    reports = terminalreporter.stats.get("passed", [])
    if pairs := [pair for report in reports for pair in getattr(report, _CAVEATS, ())]:
        from crdkit.testing.traces.summary import Caveat, render_caveats

        lines += [f"crdkit: {line}" for line in render_caveats([Caveat(*pair) for pair in pairs])]
    teardowns = terminalreporter.stats.get("", [])
    if errors := [error for report in teardowns for error in getattr(report, _SAVE_ERRORS, ())]:
        lines.append(f"crdkit: {errors[0]}")
    for line in lines:
        terminalreporter.write_line(line, yellow=True)


@pytest.fixture(scope="session")
def apiserver_session(pytestconfig: pytest.Config, request: pytest.FixtureRequest) -> Server:
    """Provide the API server that all tests of the session share, without resetting it.

    Use it in session- or module-scoped fixtures. Call its `checkpoint` method to make their changes survive the
    reset that `apiserver` performs before each test.
    """
    server = _session_server(pytestconfig)
    if server.simulates:
        request.addfinalizer(partial(_warn_of_setup, server))  # noqa: PT021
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
    warn = partial(_warn_of_omissions, apiserver_session, request.node)
    request.addfinalizer(warn)  # noqa: PT021 (keeps the return type in the docs)
    return apiserver_session


def _warn_of_omissions(server: Server, item: pytest.Item) -> None:
    """Warn about the faults and rules of a test that had no effect, and about what it may have waited for in vain."""
    from crdkit.apiserver.trace.entries import Category
    from crdkit.testing.errors import SimulationWarning, UnusedFaultWarning

    for fault in server.faults.unused():
        warnings.warn(f"no request met the injected {fault}", UnusedFaultWarning, stacklevel=1)
    if not server.simulates:
        return
    for caveat in item.stash[_TRACE].caveats():
        if caveat.sort in (Category.BLOCKED, Category.UNUSED_RULE):
            warnings.warn(caveat.text, SimulationWarning, stacklevel=1)


def _warn_of_setup(server: Server) -> None:
    """Warn about the rules that all tests share and none has used, and about programs that started badly."""
    from crdkit.testing.errors import SimulationWarning
    from crdkit.testing.plugin.output import printable
    from crdkit.testing.server import backend_of

    backend = backend_of(server)
    assert backend.simulation is not None
    for line in backend.call(backend.simulation.setup_problems):
        warnings.warn(printable(line), SimulationWarning, stacklevel=1)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Point Kubernetes clients at the test server before any fixture runs, since one may start an operator."""
    if "apiserver_session" in getattr(item, "fixturenames", ()):
        _redirect(item, _session_server(item.config))
    elif _has_autostart(item.config):
        # Clients already act as the administrator, and a fixture may have pointed them at a server of its own.
        begin = _redirect if _users(item.config).has_chosen else _begin_trace
        begin(item, _session_server(item.config))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Fail a test if a function that it gave to the server has failed in another thread."""
    try:
        return (yield)
    finally:
        _raise_handler_error(item.config)


def _raise_handler_error(config: pytest.Config) -> None:
    if server := config.stash.get(_SERVER, None):
        from crdkit.testing.server import backend_of

        backend_of(server).raise_handler_error()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest
) -> Generator[None, object, object]:
    """Save and restore the state of the Kubernetes clients around a fixture's setup and teardown."""
    is_without_server = request.scope == "function" and _SERVER not in request.node.stash
    if is_without_server or isolation.PROTECTION not in request.config.stash:
        return (yield)
    with _users(request.config).setting_up(fixturedef, request):
        return (yield)


def _users(config: pytest.Config) -> Users:
    if _USERS not in config.stash:
        from crdkit.testing.plugin.users import Users

        config.stash[_USERS] = Users(isolation.protect(config))
    return config.stash[_USERS]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None]:
    """Stop pointing Kubernetes clients at the test server, once the test's fixtures have been torn down."""
    try:
        with item.stash.get(_REDIRECTION, ExitStack()), teardown.completed(item, nextitem):
            return (yield)
    finally:
        _raise_handler_error(item.config)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add what the server saw to the report of a failed test, and the caveats about a pass to that of another."""
    report = yield
    if (report.longrepr or report.sections or report.user_properties) and output_hooks.may_have_server():
        from crdkit.testing.plugin import output

        output.finish(report)
    if (trace := item.stash.get(_TRACE, None)) is None:
        return report
    if report.failed:
        from crdkit.testing.traces import TITLE

        explanation = trace.explain(call.excinfo, item.path)
        if conflict := _users(item.config).conflict:
            explanation = f"crdkit: {conflict}\n{explanation}"
        if item.config.getoption("showcapture", "all") != "all" and hasattr(report.longrepr, "addsection"):
            report.longrepr.addsection(TITLE, explanation)  # type: ignore[union-attr]  # Sections are hidden.
        else:
            report.sections.append((TITLE, explanation))
    elif report.when == "call":
        from crdkit.apiserver.trace.entries import Category

        # pytest-xdist passes on only plain values. An unused rule gets a warning instead.
        setattr(report, _CAVEATS, [list(caveat) for caveat in trace.caveats() if caveat.sort != Category.UNUSED_RULE])
    elif report.when == "teardown" and _chosen_trace_file(item.config):
        setattr(report, _SAVE_ERRORS, trace.keep())
    if report.when == "teardown":
        del item.stash[_TRACE]  # pytest keeps each item until the end, and with it the log.
    return report


def _redirect(item: pytest.Item, server: Server) -> None:
    item.stash[_SERVER] = server
    redirected = _users(item.config).during_test(getattr(item, "fixturenames", ()))
    item.stash.setdefault(_REDIRECTION, ExitStack()).enter_context(redirected)
    _begin_trace(item, server)


def _begin_trace(item: pytest.Item, server: Server) -> None:
    from crdkit.testing.plugin.reports import TestTrace
    from crdkit.testing.server import backend_of
    from crdkit.testing.traces import files

    path = _chosen_trace_file(item.config) or files.default_path(*item.config.stash[_RUN])
    if item.config.stash.get(_EARLIER_TRACE, None):
        _replace_earlier_trace(item.config, path)
    trace = item.stash[_TRACE] = TestTrace(backend_of(server), item.nodeid, path)
    # Without pytest's own handlers, this one would turn off logging.basicConfig() and the output of warnings.
    if item.config.pluginmanager.has_plugin("logging"):
        logging.getLogger().addHandler(trace.log_recorder)
        item.stash.setdefault(_REDIRECTION, ExitStack()).callback(logging.getLogger().removeHandler, trace.log_recorder)


def _replace_earlier_trace(config: pytest.Config, path: Path) -> None:
    """Begin a new trace with the first test that uses the server. Editors run pytest all the time, only to collect."""
    from filelock import FileLock

    from crdkit.testing.traces import files

    # Only one worker of pytest-xdist may do it. Their temporary directories have a common parent.
    has_siblings = hasattr(config, "workerinput") and config.option.basetemp
    with FileLock(Path(config.option.basetemp).with_name("crdkit.lock")) if has_siblings else nullcontext():
        if _identity(path) == config.stash[_EARLIER_TRACE]:
            with suppress(OSError):  # Saving the test's section reports the problem.
                files.replace(path)
    config.stash[_EARLIER_TRACE] = None


def _identity(path: Path) -> tuple[int, int] | None:
    """Return a value that changes when a file is replaced, or None if there is no such file."""
    with suppress(OSError):
        status = path.lstat()
        return status.st_ino, status.st_mtime_ns
    return None


def _chosen_trace_file(config: pytest.Config) -> Path | None:
    if path := config.getoption("crdkit_trace_file"):
        return config.invocation_params.dir / output_path(path)
    configured: Path | None = _read_setting(config, OPTIONS["trace_file"])
    return configured


def _is_configured(config: pytest.Config) -> bool:
    """Return whether the configuration file or the command line has any of crdkit's options."""
    if config.known_args_namespace.crdkit_autostart or config.known_args_namespace.crdkit_trace_file:
        return True
    settings = ["crdkit_autostart", "crdkit_crds", "crdkit_timeout"]
    settings += [option.setting for option in options_of(EntryPoint.PYTEST)]
    try:
        return any(config.getini(setting) not in (None, "", []) for setting in settings)
    except TypeError, ValueError:  # `_read_options` reports the wrong value.
        return True


def _has_autostart(config: pytest.Config) -> bool:
    return bool(config.known_args_namespace.crdkit_autostart or config.getini("crdkit_autostart"))


def _session_server(config: pytest.Config) -> Server:
    """Return the server of this pytest process, starting it on first use."""
    if _START_FAILURE in config.stash:  # Another attempt for each test would take as long, and fail too.
        pytest.fail(config.stash[_START_FAILURE], pytrace=False)
    if _SERVER not in config.stash:
        from crdkit.testing.server import Server

        isolation.protect(config)  # Mounts are possible only until the server's thread starts.
        with ExitStack() as cleanup:
            server = cleanup.enter_context(Server(**config.stash[_OPTIONS]))
            if failure := _install(server, config.getini("crdkit_crds")):
                config.stash[_START_FAILURE] = failure
                pytest.fail(failure, pytrace=False)
            config.stash[_SERVER] = _users(config).server = server
            config.add_cleanup(cleanup.pop_all().close)
    return config.stash[_SERVER]


def _install(server: Server, paths: list[Path]) -> str:
    """Apply the manifests that every test starts with. Return a message if that fails."""
    from crdkit.testing.errors import NotReady, Rejected
    from crdkit.testing.plugin.output import printable

    if paths:
        try:
            server.apply(paths)
            server.checkpoint()
        except NotReady as error:
            return printable(f"the programs in crdkit_crds cannot become ready:\n{error}\n{_OPTION_NAMES}")
        except Rejected as error:  # No test has this server yet, so no report would show its summary.
            lines = [f"a manifest in crdkit_crds was rejected: {error}", *getattr(error, "__notes__", ())]
            return printable("\n".join([*lines, server.summary()]))
    return ""
