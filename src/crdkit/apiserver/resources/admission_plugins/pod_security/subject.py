"""Helpers for Pod Security checks: they find securityContext settings in a pod and word the violation messages."""

from collections.abc import Callable, Collection, Iterable, Sized
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import parse_constant
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apiserver.resources.core.pod.traversal import all_containers


class Violation(NamedTuple):
    """One failed Pod Security check: a short ``reason`` such as "host namespaces", and the offending settings."""

    reason: str
    detail: str


def plural(noun: str, items: Sized) -> str:
    """Return ``noun`` if there is exactly one item, and its plural otherwise."""
    return noun if len(items) == 1 else f"{noun}s"


def quoted(values: Iterable[str]) -> str:
    """Format strings as ``"a", "b"``, without escaping any characters in them."""
    return ", ".join(f'"{value}"' for value in values)


def named(noun: str, items: Collection[str]) -> str:
    """Return a phrase such as ``containers "a", "b"``."""
    return f"{plural(noun, items)} {quoted(items)}"


def users(noun: str, items: Collection[str]) -> str:
    """Return the start of a violation message, such as ``container "a" uses`` or ``volumes "a", "b" use``."""
    return f"{named(noun, items)} {'uses' if len(items) == 1 else 'use'}"


def setting(holder: JsonObject, path: str) -> Json:
    """Return the value at a dotted path in the securityContext of a pod spec or container, or None."""
    value = paths.get(holder.get("securityContext"), parse_constant(path))
    return None if value is ABSENT else value


class Subject:
    """A pod or pod template under a Pod Security check, with methods to search its securityContexts.

    ``minor`` is the version of the Pod Security Standards to apply, such as 30 for v1.30.
    """

    def __init__(self, pod: JsonObject, minor: int) -> None:
        self.spec: JsonObject = pod["spec"]
        self.annotations: dict[str, str] = pod["metadata"].get("annotations") or {}
        self.containers = all_containers(self.spec)
        self.minor = minor

    def containers_where(self, path: str, predicate: Callable[[Json], object]) -> str:
        """Return a phrase such as ``containers "a", "b"`` for the matching containers, or "" if there are none.

        ``predicate`` receives each container's securityContext value at ``path``, or None if that is unset.
        """
        found = [container["name"] for container in self.containers if predicate(setting(container, path))]
        return named("container", found) if found else ""

    def setters(self, path: str, is_forbidden: Callable[[Json], object]) -> str:
        """Return a phrase naming where the securityContext field ``path`` has a forbidden value, or "" if nowhere.

        An example is ``pod and container "a"``.
        """
        own = setting(self.spec, path)
        containers = self.containers_where(path, lambda value: value is not None and is_forbidden(value))
        return " and ".join(filter(None, ("pod" if own is not None and is_forbidden(own) else "", containers)))

    def values(self, path: str) -> list[Json]:
        """Return the values that the pod and its containers set for the securityContext field ``path``."""
        return [value for holder in (self.spec, *self.containers) if (value := setting(holder, path)) is not None]

    def outside(self, path: str, allowed: Collection[str]) -> tuple[str, list[str]]:
        """Find where the pod or its containers set the securityContext field ``path`` to a value not in ``allowed``.

        Returns the places and the offending values, such as ``('pod and container "a"', ["Unconfined"])``.
        """
        return self.setters(path, lambda value: value not in allowed), sorted(
            set(self.values(path)).difference(allowed)
        )

    def unset(self, path: str) -> str:
        """Return a phrase such as ``container "a"`` for the containers that lack the securityContext field ``path``.

        The result is "" if all containers set the field, or if the pod sets it for them.
        """
        return self.containers_where(path, lambda value: value is None) if setting(self.spec, path) is None else ""
