"""The simulated cluster in which one run at a time takes place."""

import secrets
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Final, Literal
from urllib.parse import urlsplit

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import kubeconfig
from crdkit.apiserver.auth.user import MASTERS
from crdkit.apiserver.settings import LOOPBACK
from crdkit.checkers.manifests.parse.identity import object_key
from crdkit.explore.runs.installation import prepare
from crdkit.explore.runs.journal import Journal
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError, Release
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.options.syntax import parse_commands, parse_routes
from crdkit.simulation.programs.options import resolve_routes
from crdkit.simulation.supervision.restartable import RestartableCommand
from crdkit.testing import Rejected, User
from crdkit.testing.harness import MonitoredServer, backend_of

_OPERATOR: Final = User("operator", (MASTERS,))


class Cluster:
    """A test server on which a release is ready to start. Raises `ExploreError`. Call `close` afterwards."""

    def __init__(self, setup: Setup, release: Release) -> None:
        self.release = release
        self._token = secrets.token_hex()
        self.server = MonitoredServer(
            setup.kube,
            simulation_rules=setup.rules,
            exec=parse_commands(setup.programs),
            exec_allow=parse_routes(setup.routes) if setup.programs else None,
            tokens={self._token: _OPERATOR},
        )
        with ExitStack() as cleanup:
            try:
                cleanup.enter_context(self.server)
                if setup.scenario.pods:
                    self.server.simulation.add_rules([{"behavior": setup.scenario.pods}])
                self.server.simulation.add_rules(setup.scenario.rules)
                # The namespaces of later steps are left out, since an earlier step may create them.
                samples = [obj for step in setup.scenario.steps[:2] for obj in step.applied]
                self.prepared = prepare(backend_of(self.server), release.documents, samples)
                self.command = self._command(setup, cleanup) if release.command else None
            except (Rejected, ValueError, OSError) as error:
                raise ExploreError(f"the setup failed: {error}") from error
            self.server.checkpoint()
            self.monitor = self.server.monitor()
            self.journal = Journal(self.server, self.monitor, Ignore(setup.ignore))
            self.close = cleanup.pop_all().close

    def delete(
        self, objects: Sequence[JsonObject], propagation: Literal["Background", "Foreground"] = "Background"
    ) -> None:
        """Delete the objects that still exist, last first. Raises `Rejected`."""
        for obj in reversed(objects):
            kind, namespace, name = object_key(obj)
            try:
                self.server.delete(str(kind), name, namespace=namespace, propagation=propagation)
            except Rejected as error:
                if error.code != 404:  # The operator or the garbage collector may have been faster.
                    raise

    def _command(self, setup: Setup, cleanup: ExitStack) -> RestartableCommand:
        """Return the runner of the operator's command, as the scenario's ServiceAccount or as an administrator."""
        server = self.server
        if setup.scenario.service_account:
            namespace, _, name = setup.scenario.service_account.rpartition("/")
            path = server.kubeconfig_for(name, namespace=namespace or "default")
        else:
            path = f"{server.kubeconfig}.operator"
            ca_bundle = server.certificate_authority.read_bytes()
            kubeconfig.write(Path(path), url=server.url, token=self._token, ca_bundle=ca_bundle)
        command = RestartableCommand(path, in_cluster=setup.scenario.in_cluster)
        if setup.is_isolated:
            port = urlsplit(server.url).port or 0
            routes = resolve_routes(parse_routes(setup.routes))
            command.isolate([(LOOPBACK, port, LOOPBACK, port), *routes], cleanup)
        return command
