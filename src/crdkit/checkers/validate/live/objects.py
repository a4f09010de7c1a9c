"""Reads from a cluster the objects that some manifests would update, and the objects that would affect them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from http import HTTPStatus
from typing import Final
from urllib.parse import quote

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, group_kind, object_key
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.manifests.render.helm.records import is_record
from crdkit.checkers.validate import releases, workloads
from crdkit.checkers.validate.live import hiding, webhooks
from crdkit.checkers.validate.live.connection import LiveCluster
from crdkit.checkers.validate.live.state import NAMESPACE, POD, ClusterState, service_account_of

_SECRET: Final = GroupKind("", "Secret")
_SERVICE: Final = GroupKind("", "Service")
_ADMISSION: Final = "admissionregistration.k8s.io"
_POLICIES: Final = ("ValidatingAdmissionPolicy", "MutatingAdmissionPolicy")
_CLASSES: Final = {
    GroupKind("networking.k8s.io", "IngressClass"): ("Ingress",),
    GroupKind("node.k8s.io", "RuntimeClass"): ("Pod",),
    GroupKind("scheduling.k8s.io", "PriorityClass"): ("Pod",),
    GroupKind("storage.k8s.io", "StorageClass"): ("PersistentVolumeClaim",),
}
"""The cluster-scoped kinds that admission reads, with the kinds for which it does. Any of their objects may apply."""


class _Forbidden(Exception):
    """The user may not read something."""


def read(cluster: LiveCluster, inputs: Sequence[Input], state: ClusterState) -> list[Input]:
    """Return the objects in a cluster that matter for ``inputs``, except the CRDs that they use.

    What is missing, and what the user may not read, is added to ``state``. Raises the other errors of the client.
    """
    manifests = list(documents.objects(inputs))
    reader = _Reader(cluster, state)
    by_key = grouped((state.in_default_namespace(document).value for document in manifests), reader.key_of)
    namespaces = {key.namespace for key in by_key} | {document.release_namespace for document in manifests}
    found = [*reader.versions_of(by_key), *reader.namespaces(namespaces), *reader.policies(), *reader.classes(by_key)]
    reader.check_service_accounts(by_key)
    state.objects.update((reader.key_of(obj), obj) for obj in found)
    reader.read_quotas(namespaces)
    reader.read_service_ranges(by_key)
    reader.check_webhooks(by_key)
    if any(document.origin.tool is Tool.HELM for document in manifests):
        keys = {*map(releases.key_of, found), *map(releases.installed_key, manifests)}
        for key in sorted(filter(None, keys)):
            found += reader.revisions(key)
        state.records.extend(filter(is_record, found))
    by_name = {_file_name(cluster.source, obj): obj for obj in found}
    return [item for name, obj in by_name.items() for item in documents.parse(json.encode(obj), name)]


def _file_name(source: str, obj: JsonObject) -> str:
    """Return what reports show in place of a file, such as ``cluster:/Deployment.apps/default/web``."""
    parts = [str(part) for part in object_key(obj)]
    return f"{source}/" + "/".join(part for part in parts if part)


def _depends_on_ranges(service: JsonObject) -> bool:
    """Return whether the spec of a Service is valid only with some ranges of cluster IPs."""
    addresses = {string_at(address) for address in (service.get("clusterIP"), *items_at(service, "clusterIPs"))}
    has_family = service.get("ipFamilies") or service.get("ipFamilyPolicy") == "RequireDualStack"
    return bool(has_family or addresses - {"", "None"})


class _Reader:
    """Reads objects by kind. ``manifests`` are those of the input, by their key."""

    def __init__(self, cluster: LiveCluster, state: ClusterState) -> None:
        self._client = cluster.client
        self._kinds = cluster.discovery.kinds
        self._state = state
        self._scopes = state.scopes()
        self._versions: dict[GroupKind, str] = {}
        """The preferred apiVersion of each kind, which discovery lists first."""
        for api_version, kind in self._kinds:
            self._versions.setdefault(GroupKind(api_version.rpartition("/")[0], kind), api_version)

    def key_of(self, manifest: JsonObject) -> ObjectKey:
        """Return the key that a manifest's object has in the cluster."""
        return object_key(manifest, namespaced=self._scopes.get(group_kind(manifest), True))

    def versions_of(self, manifests: Mapping[ObjectKey, list[JsonObject]]) -> Iterator[JsonObject]:
        """Yield the live version of each manifest."""
        for key, same in manifests.items():
            try:
                live = self._get(key, string_at(same[-1], "apiVersion"))
            except _Forbidden:
                self._note(key, "the object")
                continue
            if live and is_record(live):  # It is never stored, so the manifest is checked as a create.
                self._note(key, "Helm's record of a release")
            if live:
                yield hiding.without_values(live, same) if key.group_kind == _SECRET else live

    def namespaces(self, wanted: Iterable[str]) -> Iterator[JsonObject]:
        """Yield some Namespaces, with their LimitRanges."""
        for name in sorted(name for name in wanted if not names.dns1123_label(name)):
            key = ObjectKey(NAMESPACE, "", name)
            try:
                namespace = self._get(key)
            except _Forbidden:
                self._note(name, "its Namespace")
            else:
                if namespace is None:
                    self._state.absent.add(key)
                    continue
                if string_at(namespace, "status", "phase") == "Terminating":
                    self._state.terminating.add(name)
                yield namespace
            try:
                yield from self._list(GroupKind("", "LimitRange"), name)
            except _Forbidden:
                self._note(name, "LimitRanges")

    def policies(self) -> Iterator[JsonObject]:
        """Yield the admission policies with their bindings and parameters, unless one of those cannot be read."""
        for kind in _POLICIES:
            try:
                policies = self._list(GroupKind(_ADMISSION, kind))
                bindings = self._list(GroupKind(_ADMISSION, f"{kind}Binding"))
            except _Forbidden:
                self._note("", "admission policies")
                continue
            by_policy = grouped(bindings, lambda binding: string_at(binding, "spec", "policyName"))
            for policy in policies:
                name = policy["metadata"]["name"]
                try:
                    yield from (*self._parameters(policy), policy)
                except _Forbidden:
                    if by_policy.pop(name, None):
                        self._note("", f"the parameters of the policy {name}")
            yield from (binding for group in by_policy.values() for binding in group)

    def _parameters(self, policy: JsonObject) -> list[JsonObject]:
        kind = group_kind(policy, "spec", "paramKind")
        if kind == _SECRET:  # Stand-ins for the values would give the policy other results.
            raise _Forbidden
        return self._list(kind, api_version=string_at(policy, "spec", "paramKind", "apiVersion")) if kind.kind else []

    def classes(self, manifests: Mapping[ObjectKey, list[JsonObject]]) -> Iterator[JsonObject]:
        """Yield all classes, such as PriorityClasses. One that a Pod names and the user may not read is assumed."""
        for kind, users in _CLASSES.items():
            try:
                yield from self._list(kind)
            except _Forbidden:
                for key in (key for key in manifests if key.group_kind.kind in users):
                    self._note(key, f"{kind.kind}es")
                    spec = mapping_at(manifests[key][-1], "spec") if key.group_kind == POD else {}
                    assumed = (obj for obj in workloads.assumed_classes(spec) if group_kind(obj) == kind)
                    yield from (obj for obj in assumed if self.key_of(obj) not in manifests)

    def check_service_accounts(self, manifests: Mapping[ObjectKey, list[JsonObject]]) -> None:
        """Note the ServiceAccounts that Pods name, and that the cluster lacks."""
        for key, same in manifests.items():
            if account := service_account_of(key, same[-1]):
                try:
                    # A server without controllers has no default account, and runs without the admission plugin.
                    if not self._get(account) and self._get(account._replace(name="default")):
                        self._state.absent.add(account)
                except _Forbidden:
                    self._note(key, "its ServiceAccount")

    def read_quotas(self, namespaces: Iterable[str]) -> None:
        """Note the ResourceQuotas in some namespaces."""
        for name in sorted(filter(None, namespaces)):
            try:
                found = self._list(GroupKind("", "ResourceQuota"), name)
            except _Forbidden:
                self._note(name, "ResourceQuotas")
                continue
            for quota in found:
                self._state.quotas.setdefault(name, []).append(quota)

    def read_service_ranges(self, manifests: Mapping[ObjectKey, list[JsonObject]]) -> None:
        """Note the ranges of cluster IPs, if a Service chooses its address or its family."""
        specs = {key: mapping_at(same[-1], "spec") for key, same in manifests.items() if key.group_kind == _SERVICE}
        choosing = [key for key, spec in specs.items() if _depends_on_ranges(spec)]
        try:
            ranges = self._list(GroupKind("networking.k8s.io", "ServiceCIDR")) if choosing else []
        except _Forbidden:
            ranges = []
        if len(ranges) == 1:  # The in-memory server has only one range for each family.
            self._state.service_ranges[:] = map(string_at, items_at(ranges[0], "spec", "cidrs"))
        else:
            for key in choosing:
                self._note(key, "the range of cluster IPs")

    def check_webhooks(self, manifests: Mapping[ObjectKey, list[JsonObject]]) -> None:
        """Note the admission webhooks that may get each manifest, or the pods of a workload."""
        kinds = [GroupKind(_ADMISSION, f"{sort}WebhookConfiguration") for sort in ("Mutating", "Validating")]
        try:
            found = [webhook for kind in kinds for obj in self._list(kind) for webhook in items_at(obj, "webhooks")]
        except _Forbidden:
            self._note("", "webhooks")
            return
        for key, same in manifests.items():
            namespace = key if key.group_kind == NAMESPACE else ObjectKey(NAMESPACE, "", key.namespace)
            manifest = manifests[namespace][-1] if namespace in manifests else None
            labels = webhooks.possible_labels(namespace.name, self._state.objects.get(namespace), manifest)
            writes = list(self._writes(key, same[-1]))
            for webhook in found:
                if any(webhooks.may_get(webhook, write, labels) for write in writes):
                    self._state.webhooks.setdefault(key, []).append(string_at(webhook, "name"))

    def _writes(self, key: ObjectKey, manifest: JsonObject) -> Iterator[webhooks.Write]:
        kind = key.group_kind
        served = self._kinds.get((self._versions.get(kind, ""), kind.kind))
        # A kind that the input defines matches only the rules with a wildcard.
        yield webhooks.Write(kind.group, served.plural if served else "", manifest, self._state.objects.get(key))
        if kind in workloads.CONTROLLERS:
            yield webhooks.Write("", "pods", mapping_at(manifest, *map(str, workloads.template_path(kind.kind))))

    def revisions(self, key: releases.ReleaseKey) -> list[JsonObject]:
        """Return the Secrets in which Helm records a release. The list is empty if the user may not read them."""
        if names.dns1123_label(key.namespace) or names.dns1123_subdomain(key.name):
            return []
        selector = f"owner=helm,name={key.name},status in (deployed,failed)"
        try:
            found = self._list(_SECRET, key.namespace, labelSelector=selector)
        except _Forbidden:  # Each object of the release then counts as checked only in part.
            return []
        return list(filter(is_record, found))

    def _note(self, affected: ObjectKey | str, what: str) -> None:
        self._state.unreadable.setdefault(affected, []).append(what)

    def _get(self, key: ObjectKey, api_version: str = "") -> JsonObject | None:
        """Return an object, or None if it or its kind does not exist. Raises `_Forbidden`."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        type_meta, path = self._collection(key.group_kind, key.namespace, api_version)
        if not path or key.name in ("", ".", "..") or {"/", "%"} & set(key.name):  # No object has such a name.
            return None
        try:
            return self._client.call("GET", f"{path}/{quote(key.name, safe='', errors='replace')}") | type_meta
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:
                raise _Forbidden from error
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            return None

    def _list(self, kind: GroupKind, namespace: str = "", api_version: str = "", **query: str) -> list[JsonObject]:
        """Return the objects of a kind. The list is empty if the kind does not exist. Raises `_Forbidden`."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        type_meta, path = self._collection(kind, namespace, api_version)
        try:
            return [obj | type_meta for obj in self._client.list(path, **query)] if path else []
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:
                raise _Forbidden from error
            if error.code != HTTPStatus.BAD_REQUEST or not query:  # The name of a release is too long for a label.
                raise
            return []

    def _collection(self, kind: GroupKind, namespace: str, api_version: str) -> tuple[JsonObject, str]:
        """Return the apiVersion and kind of some objects, and their path. That is "" if they cannot exist."""
        if (api_version, kind.kind) not in self._kinds:  # The input may add this version to a CRD.
            api_version = self._versions.get(kind, "")
        served = self._kinds.get((api_version, kind.kind))
        if not (served and served.is_readable) or (namespace and names.dns1123_label(namespace)):
            return {}, ""
        scope = f"/namespaces/{namespace}" if namespace and served.is_namespaced else ""
        path = f"/{'apis' if kind.group else 'api'}/{quote(api_version)}{scope}/{quote(served.plural)}"
        return {"apiVersion": api_version, "kind": kind.kind}, path
