"""The simulated cluster in which one run at a time takes place."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from typing import Final

from crdkit.auth.service_accounts.key_source import STORAGE_PREFIX
from crdkit.auth.user import MASTERS, User
from crdkit.explore.operator import Operator, isolated_environment
from crdkit.explore.scenario import ExploreError, Scenario
from crdkit.explore.state import Snapshot, is_derived, label
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.server import kubeconfig
from crdkit.server.test_hooks.faults import Fault
from crdkit.server.test_hooks.recorder import RecordedRequest
from crdkit.storage.types import Event, EventKind
from crdkit.testing import Rejected, Server

_OBJECTS: Final = "/registry/"
_OPERATOR: Final = User("operator", (MASTERS,))


class Cluster(Server):
    """A test server with the scenario's setup, which follows the objects that a run writes."""

    user: str
    """The operator's user name."""
    operator: Operator
    environment: dict[str, str]
    """The environment of a command that acts as the administrator."""

    def __init__(self, scenario: Scenario, kube: KubeVersion) -> None:
        self._scenario, self._operator_token = scenario, secrets.token_hex()
        super().__init__(
            kube_version=kube, simulate=True, simulation_rules=scenario.rules, tokens={self._operator_token: _OPERATOR}
        )
        self._written: dict[str, JsonObject | None] = {}
        self._deleted: list[str] = []
        self.names: set[str] = set()
        """The names of all objects that have been written during the run."""

    def set_up(self, command: Sequence[str]) -> None:
        """Apply the scenario's setup to the started server, as the state to reset to. Raises `ExploreError`."""
        directory, scenario = self._backend.settings.directory, self._scenario
        try:
            if scenario.pods:
                self.simulation.behave(scenario.pods)
            if scenario.setup:
                self.apply(scenario.setup)
            self.operator = Operator(command, self._operator_kubeconfig(), in_cluster=scenario.in_cluster)
        except (Rejected, ValueError) as error:
            raise ExploreError(f"the setup failed: {error}") from error
        self.environment = isolated_environment(self.kubeconfig, directory / "administrator")
        self.checkpoint()
        cache = self._backend.server.registry.cache
        entries = self._backend.call(cache.list, _OBJECTS).entries
        self._initial: dict[str, JsonObject] = {entry.key: json.decode(entry.value) for entry in entries}
        self._backend.call(cache.subscribe, _OBJECTS, self._on_event)

    def _operator_kubeconfig(self) -> str:
        if self._scenario.service_account:
            namespace, _, name = self._scenario.service_account.rpartition("/")
            self.user = f"system:serviceaccount:{namespace or 'default'}:{name}"
            return self.kubeconfig_for(name, namespace=namespace or "default")
        self.user, path = _OPERATOR.name, self._backend.settings.directory / "kubeconfig.operator"
        ca_bundle = self.certificate_authority.read_bytes()
        kubeconfig.write(path, url=self.url, token=self._operator_token, ca_bundle=ca_bundle, namespace="default")
        return str(path)

    def _on_event(self, event: Event) -> None:
        if event.key.startswith(STORAGE_PREFIX):  # The signing key is generated on first use.
            return
        if event.kind is EventKind.PUT:
            obj = self._written[event.key] = json.decode(event.value)
            if not is_derived(obj):
                self.names.add(obj["metadata"]["name"])
        else:
            if not is_derived(obj := self._written.get(event.key) or self._initial[event.key]):
                self._deleted.append(label(obj))
            self._written[event.key] = None

    def begin_run(self) -> None:
        """Return to the state after the setup."""
        self.reset()
        self._backend.run(self._backend.server.snapshot())
        self._written, self._deleted, self.names = {}, [], set()

    @property
    def revision(self) -> int:
        """The resourceVersion of the latest write."""
        return self._backend.server.registry.cache.revision

    @property
    def is_busy(self) -> bool:
        """Whether a request other than a watch is being handled."""
        return bool(self._backend.in_flight)

    def snapshot(self) -> Snapshot:
        """Return the objects, once the built-in controllers have caught up."""
        self._backend.run(self._backend.server.snapshot())
        written, deleted = self._backend.call(lambda: (dict(self._written), list(self._deleted)))
        untouched = {
            label(obj): obj for key, obj in self._initial.items() if key not in written and not is_derived(obj)
        }
        return Snapshot([obj for obj in written.values() if obj], untouched, deleted)

    def take_requests(self) -> list[RecordedRequest]:
        """Return the operator's requests since the last call."""

        def take() -> list[RecordedRequest]:
            requests = list(self._backend.recorder.recent)
            self._backend.recorder.clear()
            return requests

        return [each for each in self._backend.call(take) if each.user == self.user and each.info.is_resource]

    def inject(self, fault: Fault) -> None:
        """Add a fault."""
        self._backend.call(self._backend.injector.add, fault)
