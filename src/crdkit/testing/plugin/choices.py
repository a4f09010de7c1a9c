"""What a fixture has chosen for Kubernetes clients, and which choices apply to a test."""

from __future__ import annotations

import base64
import os
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.isolation import clients, guard
from crdkit.isolation.clients import Target
from crdkit.isolation.cover import changed_environment
from crdkit.isolation.protection import Protection
from crdkit.isolation.survey import read

if TYPE_CHECKING:
    from crdkit.testing.server import Server

_ADMINISTRATOR: Final = "the administrator"
_MALFORMED: Final = (yaml.YamlError, LookupError, TypeError, ValueError)


class State(NamedTuple):
    """What decides the user of a new client."""

    target: Target | None
    kubeconfig: str | None
    """The value of ``KUBECONFIG``."""
    configurations: Mapping[Any, Any]
    """The loaded default ``Configuration`` of each official client, by its class."""

    @classmethod
    def of(cls, protection: Protection) -> State:
        """Return the present state."""
        return cls(protection.target, os.environ.get("KUBECONFIG"), clients.loaded_configurations())


class Choice(NamedTuple):
    """What the setup of a fixture has changed for the test server."""

    fixture: str
    dependencies: Collection[str]
    """The fixtures that it requests, also indirectly. It has seen their choices, so its own overrides them."""
    changes: State
    user: str
    """It is empty if the fixture has only loaded the administrator's configuration, as the administrator."""


def between(before: State, after: State, server: Server, fixture: str, dependencies: Collection[str]) -> Choice | None:
    """Return the choice of a fixture whose setup has led from one state to another, if it has made one."""
    target = after.target if after.target is not before.target else None
    kubeconfig = after.kubeconfig if target or after.kubeconfig != before.kubeconfig else None
    if not kubeconfig or _is_elsewhere(guard.configured_clusters(kubeconfig.split(os.pathsep)), server):
        target = kubeconfig = None
    configurations = {
        key: configuration
        for key, configuration in after.configurations.items()
        if configuration is not before.configurations.get(key)
        and not _is_elsewhere({guard.address_of(configuration.host)}, server)
    }
    users = {_user_of_configuration(configuration, server) for configuration in configurations.values()}
    if kubeconfig:
        users.add(_user_of_kubeconfig(kubeconfig, server))
    elif users == {_ADMINISTRATOR} == _users_in(before, server):
        users.clear()
    changes = State(target, kubeconfig, configurations)
    return Choice(fixture, dependencies, changes, " and ".join(sorted(users))) if any(changes) else None


def applicable(choices: Sequence[Choice], *requests: Collection[str]) -> list[Choice]:
    """Return the choices of the first of some groups of fixtures that has chosen a user, or else all choices.

    Those without a user always apply, and come first.
    """
    with_user = [choice for choice in choices if choice.user]
    requested = ([choice for choice in with_user if choice.fixture in names] for names in requests)
    return [*(choice for choice in choices if not choice.user), *next(filter(None, requested), with_user)]


def conflict(choices: Sequence[Choice]) -> str:
    """Return a message if some choices leave the user ambiguous."""
    overridden = {name for choice in choices if choice.user for name in choice.dependencies}
    final = [choice for choice in choices if choice.user and choice.fixture not in overridden]
    if len({choice.user for choice in final}) < 2:
        return ""
    listed = ", ".join(f"{choice.fixture} has chosen {choice.user}" for choice in final)
    return (
        f"the user of this test is ambiguous, so Kubernetes clients reach no server. Of the fixtures that are set up, "
        f"{listed}. Request exactly one of them, let the one that should win request the others, or choose in the test "
        "with apiserver.redirect_clients(kubeconfig)"
    )


@contextmanager
def applied(choices: Sequence[Choice], server: Server, protection: Protection) -> Iterator[None]:
    """Point clients at a server during a ``with`` block, as the administrator unless the choices have another user."""
    with ExitStack() as stack:
        stack.enter_context(server.redirect_clients())
        for target, kubeconfig, configurations in (choice.changes for choice in choices):
            if target:
                stack.enter_context(protection.redirect(target))
            if kubeconfig:
                stack.enter_context(changed_environment({"KUBECONFIG": kubeconfig}))
            for configuration_class, configuration in configurations.items():
                configuration_class.set_default(configuration)
        if reason := conflict(choices):
            stack.enter_context(protection.without_cluster(reason))
        yield


def _is_elsewhere(clusters: Collection[guard.Endpoint], server: Server) -> bool:
    """Return whether some addresses are all those of other servers. The test server has several names."""
    return bool(clusters) and guard.address_of(server.url)[1] not in {port for _, port in clusters}


def _users_in(state: State, server: Server) -> set[str]:
    loaded = (_user_of_configuration(configuration, server) for configuration in state.configurations.values())
    return {_user_of_kubeconfig(state.kubeconfig or "", server), *loaded}


def _user_of_configuration(configuration: Any, server: Server) -> str:
    header = configuration.api_key.get("BearerToken") or configuration.api_key.get("authorization") or ""
    return _user_of_token(header.rpartition(" ")[2], server) or "a user of its own"


def _user_of_kubeconfig(path: str, server: Server) -> str:
    user = ""
    with suppress(*_MALFORMED):  # The suite has written it.
        (entry,) = yaml.read(read(path) or b"").value["users"]
        user = "" if "as" in entry["user"] else _user_of_token(entry["user"]["token"], server)
    return user or f"the user in {path}"


def _user_of_token(token: str, server: Server) -> str:
    if token == server.token:
        return _ADMINISTRATOR
    with suppress(*_MALFORMED):  # It is not a ServiceAccount's.
        return str(json.decode(base64.urlsafe_b64decode(f"{token.split('.')[1]}==")).get("sub", ""))
    return ""
