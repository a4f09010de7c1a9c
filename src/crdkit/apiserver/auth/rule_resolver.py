"""Resolve the RBAC rules that apply to a user from the stored roles and bindings."""

from functools import partial
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.errors import join_messages
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CLUSTER_ROLE, CLUSTER_ROLE_BINDING, ROLE, ROLE_BINDING, BuiltinKind
from crdkit.apiserver.auth.rules import PolicyRule
from crdkit.apiserver.auth.user import User, service_account_user
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, EventKind

_SubjectKey = tuple[str, str, str]
"""The binding's namespace ("" for a ClusterRoleBinding), "User" or "Group", and the user or group name."""


class RoleNotFound(Exception):
    """A roleRef names a role that does not exist."""


class _BoundSubject(NamedTuple):
    """A user, group or ServiceAccount named in an RBAC binding, together with that binding and its role.

    Instances sort in the order in which RBAC evaluates them, with ClusterRoleBindings first.
    """

    namespace: str
    binding: str
    position: int
    kind: str
    name: str
    role_kind: str
    role_name: str

    def __str__(self) -> str:
        kind, name = "ClusterRoleBinding", self.binding
        if self.namespace:
            kind, name = "RoleBinding", f"{name}/{self.namespace}"
        return f"{kind} {quote(name)} of {self.role_kind} {quote(self.role_name)} to {self.kind} {quote(self.name)}"


class Grant(NamedTuple):
    """The RBAC ``rules`` that one RoleBinding or ClusterRoleBinding, identified by ``source``, gives a user."""

    rules: tuple[PolicyRule, ...]
    source: _BoundSubject


class RuleResolver:
    """Finds the RBAC rules that apply to a user.

    It keeps an index of roles and bindings up to date by watching ``cache``, which must already be started. Lookups
    only read the index, so they are safe in worker threads.
    """

    def __init__(self, cache: Cache) -> None:
        self._rules: dict[str, tuple[PolicyRule, ...]] = {}
        self._bindings_by_subject: dict[_SubjectKey, dict[str, _BoundSubject]] = {}
        self._subjects_by_binding: dict[str, list[_SubjectKey]] = {}
        self.generation = 0
        """Grows with each change of a role or a binding."""
        self._unsubscribe = []
        for kind in (CLUSTER_ROLE, ROLE, CLUSTER_ROLE_BINDING, ROLE_BINDING):
            self._unsubscribe.append(cache.subscribe(kind.prefix, partial(self._on_event, kind)))
            for entry in cache.list(kind.prefix).entries:
                self._add(kind, entry.key, json.decode(entry.value))

    def close(self) -> None:
        """Stop watching for changes to RBAC roles and bindings."""
        for unsubscribe in self._unsubscribe:
            unsubscribe()

    def grants(self, user: User, namespace: str) -> tuple[list[Grant], str]:
        """Return the rules that each applicable binding gives a user in a namespace ("" for the cluster scope).

        The second result is an error message if some of those bindings refer to missing roles, and otherwise "".
        """
        subjects: list[_BoundSubject] = []
        for scope in ("", namespace) if namespace else ("",):
            for key in {(scope, "User", user.name), *[(scope, "Group", group) for group in user.groups]}:
                subjects += self._bindings_by_subject.get(key, {}).values()
        grants: dict[tuple[str, str], Grant] = {}
        errors = []
        for subject in sorted(subjects):
            try:
                rules = self.role_rules(subject.role_kind, subject.role_name, subject.namespace)
            except RoleNotFound as error:
                errors.append(str(error))
            else:
                grants.setdefault((subject.namespace, subject.binding), Grant(rules, subject))
        return list(grants.values()), join_messages(errors) if errors else ""

    def namespaces_of(self, user: User) -> set[str]:
        """Return the namespaces in which a RoleBinding names a user or one of its groups."""
        own = {("User", user.name), *(("Group", group) for group in user.groups)}
        return {namespace for namespace, kind, name in self._bindings_by_subject if namespace and (kind, name) in own}

    def role_rules(self, kind: str, name: str, namespace: str) -> tuple[PolicyRule, ...]:
        """Return the rules of a Role or ClusterRole. Raises `RoleNotFound`."""
        role, path = (CLUSTER_ROLE, name) if kind == CLUSTER_ROLE.kind else (ROLE, f"{namespace}/{name}")
        rules = self._rules.get(role.prefix + path)
        if rules is None:
            raise RoleNotFound(f"{role.singular}.{role.group} {quote(name)} not found")
        return rules

    def _on_event(self, kind: BuiltinKind, event: Event) -> None:
        self.generation += 1
        for subject in self._subjects_by_binding.pop(event.key, ()):
            bindings = self._bindings_by_subject[subject]
            del bindings[event.key]
            if not bindings:
                del self._bindings_by_subject[subject]
        if event.kind is EventKind.DELETE:
            self._rules.pop(event.key, None)
        else:
            self._add(kind, event.key, json.decode(event.value))

    def _add(self, kind: BuiltinKind, key: str, obj: JsonObject) -> None:
        if kind in (CLUSTER_ROLE, ROLE):
            self._rules[key] = tuple(map(PolicyRule.parse, obj.get("rules") or ()))
            return
        subjects = _bound_subjects(obj)
        self._subjects_by_binding[key] = list(subjects)
        for subject_key, subject in subjects.items():
            self._bindings_by_subject.setdefault(subject_key, {})[key] = subject


def _bound_subjects(binding: JsonObject) -> dict[_SubjectKey, _BoundSubject]:
    metadata, role = binding["metadata"], binding["roleRef"]
    namespace = metadata.get("namespace", "")
    subjects: dict[_SubjectKey, _BoundSubject] = {}
    for position, subject in enumerate(binding.get("subjects") or ()):
        kind, name = subject["kind"], subject["name"]
        key = (namespace, kind, name)
        if kind == "ServiceAccount" and (account_namespace := subject.get("namespace") or namespace):
            key = (namespace, "User", service_account_user(account_namespace, name).name)
            name = f"{name}/{account_namespace}"
        bound = _BoundSubject(namespace, metadata["name"], position, kind, name, role["kind"], role["name"])
        subjects.setdefault(key, bound)
    return subjects
