"""The simulated cluster in which one run at a time takes place."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver import kubeconfig
from crdkit.apiserver.auth.user import MASTERS, User
from crdkit.apiserver.settings import LOOPBACK
from crdkit.explore.journal import Journal
from crdkit.explore.scenario import ExploreError, Release, Scenario
from crdkit.explore.state import Masks
from crdkit.simulation.programs.options import parse_commands, parse_routes, resolve_routes
from crdkit.simulation.supervision.environment import isolated_environment
from crdkit.simulation.supervision.restartable import RestartableCommand
from crdkit.testing import Rejected, Server

_OPERATOR: Final = User("operator", (MASTERS,))


class Settings(NamedTuple):
    """The options of the clusters. ``programs``, ``routes`` and ``rules`` are those of ``crdkit run``."""

    kube: KubeVersion = DEFAULT
    programs: Sequence[str] = ()
    routes: Sequence[str] = ()
    rules: Path | None = None
    is_isolated: bool = False
    """Whether each operator gets a network of its own."""


class Cluster:
    """A test server on which a release is ready to start. Raises `ExploreError`. Call `close` afterwards."""

    def __init__(self, scenario: Scenario, release: Release, settings: Settings, masks: Masks) -> None:
        self.release, self._token = release, secrets.token_hex()
        self.server = server = Server(
            kube_version=settings.kube,
            simulate=True,
            simulation_rules=settings.rules,
            exec=parse_commands(settings.programs),
            exec_allow=parse_routes(settings.routes) if settings.programs else None,
            tokens={self._token: _OPERATOR},
        )
        with ExitStack() as cleanup:
            try:
                cleanup.enter_context(server)
                server.simulation.add_rules(
                    [*([{"behavior": scenario.pods}] if scenario.pods else []), *scenario.rules]
                )
                if objects := release.phase(0, settings.kube):
                    server.apply(objects)
                self.command = self._command(scenario, settings, cleanup) if release.command else None
            except (Rejected, ValueError, OSError) as error:
                raise ExploreError(f"the setup failed: {error}") from error
            server.checkpoint()
            self.monitor = server.monitor()
            self.journal = Journal(server, self.monitor, masks)
            self.environment = isolated_environment(server.kubeconfig, Path(server.kubeconfig).with_name("home"))
            """The environment of a command that acts as the administrator."""
            self.close = cleanup.pop_all().close

    def _command(self, scenario: Scenario, settings: Settings, cleanup: ExitStack) -> RestartableCommand:
        server, port = self.server, urlsplit(self.server.url).port or 0
        if scenario.service_account:
            namespace, _, name = scenario.service_account.rpartition("/")
            path = server.kubeconfig_for(name, namespace=namespace or "default")
        else:
            path, ca_bundle = f"{server.kubeconfig}.operator", server.certificate_authority.read_bytes()
            kubeconfig.write(Path(path), url=server.url, token=self._token, ca_bundle=ca_bundle)
        command = RestartableCommand(path, in_cluster=scenario.in_cluster)
        if settings.is_isolated:
            routes = resolve_routes(parse_routes(settings.routes))
            command.isolate([(LOOPBACK, port, LOOPBACK, port), *routes], cleanup)
        return command
