"""Checks what each Argo CD Application deploys against what its AppProject permits.

An Application needs its project to permit its repositories and its destination. Each object that it deploys needs
permission for its kind, and for its namespace if that is not the destination's. Nothing is reported if the project is
not in the input, or if a variable such as ``${CLUSTER}`` could change the result.

See https://argo-cd.readthedocs.io/en/stable/user-guide/projects/.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import PurePath
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.argo import globs
from crdkit.checkers.manifests.renderers.argo.applications import OWN_CLUSTER
from crdkit.checkers.report.findings import Finding
from crdkit.checkers.validate.assumptions import relation_finding
from crdkit.checkers.validate.plan import Step

_APPLICATION: Final = GroupKind("argoproj.io", "Application")
_PROJECT: Final = GroupKind("argoproj.io", "AppProject")


class _Requirement(NamedTuple):
    """Something that an object needs its project to permit, and the field that asks for it."""

    field: FieldPath
    description: str
    """Quotes what the manifest asks for, as in ``the repository https://example.com/a``."""
    is_permitted: Callable[[Json], bool]
    """Takes the spec of the project."""


def findings(steps: Sequence[Step], is_namespaced: Callable[[GroupKind], bool | None]) -> Iterator[Finding]:
    """Yield an error for each Application, and each of its objects, that its project does not permit.

    It is a warning if the project may permit more than its manifest says (`_extended_projects`). ``is_namespaced``
    returns None for a kind whose scope is not known.
    """
    projects = grouped((step for step in steps if step.key.group_kind == _PROJECT), lambda step: step.key.name)
    extended = _extended_projects(steps)
    for step in steps:
        for application, (field, description, is_permitted) in _requirements(step, is_namespaced(step.key.group_kind)):
            name = string_at(application.value, "spec", "project") or "default"
            candidates = _nearest(application, [project.document for project in projects.get(name, ())])
            specs = [project.value.get("spec") for project in candidates]
            has_variables = "${" in description or b"${" in json.encode(specs)
            if has_variables or not specs or any(map(is_permitted, specs)):
                continue
            message = f"{description} is not permitted in the project {name}"
            if extended & {name, "*"}:
                yield step.finding(field, message)
            else:
                yield relation_finding(step, field, message, candidates)


def _nearest(application: Document, same_name: list[Document]) -> list[Document]:
    """Return those AppProjects in ``same_name`` that are most likely in an Application's cluster.

    A repository with several clusters can define a project once for each. Projects in the Application's overlay are
    preferred, and among them those in its directory.
    """
    own = [project for project in same_name if project.origin.overlay == application.origin.overlay]
    beside = [project for project in own if PurePath(project.file).parent == PurePath(application.file).parent]
    if own:
        return beside or own
    # Every cluster has its own project named default, so another overlay's says nothing about this cluster.
    return [
        project
        for project in same_name
        if project.origin.overlay.is_plain or string_at(project.value, "metadata", "name") != "default"
    ]


def _extended_projects(steps: Sequence[Step]) -> set[str]:
    """Return the names of the projects that may permit more than their manifests say. ``*`` stands for all projects.

    A Secret for a repository or a cluster can add that to one project. If the project's name is in ``data`` it is not
    decoded, and may be any. ``globalProjects`` in Argo CD's ConfigMap can extend any project too.
    """
    names = set()
    for value in (step.document.value for step in steps):
        if string_at(value, "metadata", "labels", "argocd.argoproj.io/secret-type"):
            names.add(string_at(value, "stringData", "project"))
            if value_at(value, "data", "project"):
                names.add("*")
        elif string_at(value, "data", "globalProjects"):
            names.add("*")
    return names


def _requirements(step: Step, is_namespaced: bool | None) -> Iterator[tuple[Document, _Requirement]]:
    """Yield what a step needs as an Application and as an object that one deploys, each with that Application."""
    document = step.document
    if step.key.group_kind == _APPLICATION:
        for requirement in _application_requirements(document.value):
            yield document, requirement
    if document.owner and document.origin.tool is Tool.ARGO_CD:
        for requirement in _object_requirements(step, document.owner.value, is_namespaced):
            yield document.owner, requirement


def _application_requirements(application: JsonObject) -> Iterator[_Requirement]:
    """Yield a requirement for the repository of each of an Application's sources, and one for its destination."""
    listed = {
        (SPEC / "sources").index(index): item for index, item in enumerate(items_at(application, "spec", "sources"))
    }
    for path, source in (listed or {SPEC / "source": value_at(application, "spec", "source")}).items():
        if url := string_at(source, "repoURL"):
            yield _Requirement(path / "repoURL", f"the repository {url}", partial(_permits_source, url))
    destination = value_at(application, "spec", "destination")
    if cluster := string_at(destination, "name") or string_at(destination, "server"):
        namespace = string_at(destination, "namespace")
        description = f'the destination {cluster} with the namespace "{namespace}"'
        yield _Requirement(SPEC / "destination", description, partial(_permits_destination, destination, namespace))


def _object_requirements(step: Step, application: JsonObject, is_namespaced: bool | None) -> Iterator[_Requirement]:
    """Yield a requirement for an object's kind, and one for its namespace if that is not the destination's."""
    yield _Requirement(ROOT / "kind", f"the kind {step.key.group_kind}", partial(_permits_kind, step, is_namespaced))
    destination = value_at(application, "spec", "destination")
    namespace = string_at(step.document.value, "metadata", "namespace")
    if is_namespaced and namespace not in ("", string_at(destination, "namespace")):
        permits = partial(_permits_destination, destination, namespace)
        yield _Requirement(METADATA / "namespace", f'the namespace "{namespace}"', permits)


def _permits_source(url: str, project: Json) -> bool:
    """Return whether a project's ``sourceRepos`` allow a URL.

    A pattern that begins with ``!`` forbids the URLs that it matches, and allows all others.
    """
    entries = [str(entry) for entry in items_at(project, "sourceRepos")]
    forbidden = [entry.removeprefix("!") for entry in entries if entry.startswith("!")]
    if forbidden:
        return not any(_matches_url(pattern, url) for pattern in forbidden)
    return any(_matches_url(pattern, url) for pattern in entries)


def _matches_url(pattern: str, url: str) -> bool:
    """Return whether a glob matches a URL. ``*`` stops at a slash, unless it stands alone or the glob has ``**``."""
    if _normalized(pattern) == "*" or "**" in pattern:
        return globs.matches_text(_normalized(pattern), _normalized(url))
    return globs.matches_path(_normalized(pattern), _normalized(url), double_star=True)


def _normalized(url: str) -> str:
    """Return the form in which Argo CD compares the URLs of repositories."""
    url = url.strip().lower().removesuffix(".git")
    if "@" in url and "://" not in url:
        return url.replace(":", "/", 1)
    return url.removeprefix("ssh://")


def _permits_destination(destination: Json, namespace: str, project: Json) -> bool:
    """Return whether a project's ``destinations`` allow a cluster and a namespace, and no ``!`` forbids them.

    A cluster is given by name or by server. If an entry uses the name and the Application the server, or the reverse,
    they are assumed to match.
    """
    cluster = {"name": string_at(destination, "name"), "server": string_at(destination, "server").rstrip("/")}
    if cluster["server"] == OWN_CLUSTER[1]:
        cluster["name"] = ""  # Argo CD's own cluster can be renamed, so only its server is certain.
    elif cluster["name"] == OWN_CLUSTER[0]:
        cluster["server"] = OWN_CLUSTER[1]
    is_allowed = False
    for entry in items_at(project, "destinations"):
        patterns = {field: string_at(entry, field) for field in cluster if string_at(entry, field)}
        known = {field: _allows(pattern, cluster[field]) for field, pattern in patterns.items() if cluster[field]}
        # Only Argo CD knows which name belongs to which server.
        may_be_cluster = any(known.values()) or len(known) < len(patterns)
        namespace_pattern = string_at(entry, "namespace")
        is_namespace = _allows(namespace_pattern, namespace)
        forbids_cluster = is_namespace and any(patterns[field].startswith("!") for field in known)
        forbids_namespace = namespace_pattern.startswith("!") and known.get("server")
        if may_be_cluster and is_namespace:
            is_allowed = True
        elif forbids_cluster or forbids_namespace:
            return False
    return is_allowed


def _allows(pattern: str, text: str) -> bool:
    """Return whether a glob matches a text, or, if the glob begins with ``!``, whether the rest of it does not."""
    name = pattern.removeprefix("!")
    return (name == "*" or globs.matches_text(name, text)) != pattern.startswith("!")


def _permits_kind(step: Step, is_namespaced: bool | None, project: Json) -> bool:
    """Return whether a project's whitelists and blacklists allow an object's kind.

    Without a whitelist, all namespaced kinds are allowed and no cluster-scoped kind is. If ``is_namespaced`` is None,
    the scope is not known, and permission for either scope is enough.
    """
    if is_namespaced is None:
        return any(_permits_kind(step, scope, project) for scope in (True, False))
    prefix = "namespaceResource" if is_namespaced else "clusterResource"
    if any(_is_listed(step, entry) for entry in items_at(project, f"{prefix}Blacklist")):
        return False
    if is_namespaced and value_at(project, f"{prefix}Whitelist") is None:
        return True
    return any(_is_listed(step, entry) for entry in items_at(project, f"{prefix}Whitelist"))


def _is_listed(step: Step, entry: Json) -> bool:
    """Return whether an entry of a whitelist or a blacklist matches an object's group, kind and name."""
    group, kind = step.key.group_kind
    pairs = (string_at(entry, "group"), group), (string_at(entry, "kind"), kind)
    is_named = globs.matches_text(string_at(entry, "name") or "*", step.key.name or "?")
    return is_named and all(pattern == "*" or globs.matches_text(pattern, text) for pattern, text in pairs)
