"""cert-manager's kinds with minimal CRDs, its controllers, and a stand-in for its admission webhook."""

import asyncio
from dataclasses import replace
from importlib import import_module
from typing import Final, NamedTuple

from typing_extensions import override

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at
from crdkit.apimachinery.scheme.kinds import (
    CUSTOM_RESOURCE_DEFINITION,
    MUTATING_WEBHOOKS,
    SECRET,
    VALIDATING_WEBHOOKS,
    BuiltinKind,
)
from crdkit.apiserver.aggregation.remote_apis import API_SERVICE
from crdkit.apiserver.auth.user import MASTERS
from crdkit.apiserver.webhooks.caller import Caller, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.simulation.objects import annotations_of, digest, name_of, namespace_of, with_condition, with_metadata
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED


def _kind(name: str, *short_names: str, namespaced: bool = True) -> BuiltinKind:
    kind = replace(SECRET, group=GROUP, kind=name, plural=f"{name.lower()}s", short_names=short_names)
    return replace(kind, namespaced=namespaced, prefix=f"/registry/{GROUP}/{kind.plural}/")


def _object(*required: str, **properties: JsonObject) -> JsonObject:
    return {"type": "object", "required": [*required], "properties": properties}


GROUP, _OWNER, _SIGNING = "cert-manager.io", "cert-manager.io/certificate-name", f"{__package__}.signing"
_ISSUED: Final = "crdkit/issued"  # An annotation with a hash of a Secret's data and of the spec that it was issued for.
ISSUERS: Final = {"Issuer": _kind("Issuer", "iss"), "ClusterIssuer": _kind("ClusterIssuer", "ciss", namespaced=False)}
CERTIFICATE: Final = _kind("Certificate", "cert", "certs")
_CRDS: Final = {f"{kind.plural}.{GROUP}": kind for kind in (*ISSUERS.values(), CERTIFICATE)}
_ANY_OBJECT: Final = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
_STRING, _POLICY = {"type": "string"}, {"type": "string", "enum": ["Always", "Never"]}
_STRINGS, _MAP = {"type": "array", "items": _STRING}, {"type": "object", "additionalProperties": _STRING}
_CERTIFICATE_SPEC: Final = _object(  # These schemas have only the fields that are simulated.
    *("secretName", "issuerRef"),
    **dict.fromkeys(("secretName", "commonName", "duration", "renewBefore"), _STRING),
    **dict.fromkeys(("dnsNames", "ipAddresses", "usages"), _STRINGS),
    isCA={"type": "boolean"},
    revisionHistoryLimit={"type": "integer", "minimum": 1},
    issuerRef=_object("name", name=_STRING, kind=_STRING, group=_STRING),
    secretTemplate=_object(labels=_MAP, annotations=_MAP),
    privateKey=_object(algorithm=_STRING, encoding=_STRING, rotationPolicy=_POLICY, size={"type": "integer"}),
)
_ISSUER_SPEC: Final = _object(selfSigned=_object(), ca=_object("secretName", secretName=_STRING))


def cert_manager(environment: Environment) -> list[Reconciler]:
    """Return the controllers that simulate cert-manager."""
    issuance = [_Issuance(environment, kind) for kind in _CRDS.values()]
    injectors = [_Injector(environment, kind) for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS, API_SERVICE)]
    return [_Installer(environment, CUSTOM_RESOURCE_DEFINITION), *issuance, *injectors]


def is_simulated_crd(crd: JsonObject) -> bool:
    """Return whether a CRD is one of the simulation's own, which the real cert-manager's may replace."""
    return name_of(crd) in _CRDS and crd["spec"]["versions"][0]["schema"] == _ANY_OBJECT


class _Issuance(Reconciler):
    """Verifies issuers or issues Certificates, and sets their Ready condition."""

    component = field_manager = "cert-manager"

    @override
    def setup(self) -> None:
        self.watch(SECRET, lambda secret: self.objects.all() if "tls.crt" in secret.get("data", ()) else ())
        for kind in _CRDS.values() if self.kind is CERTIFICATE else ():
            self.watch(kind, lambda _: self.objects.all())

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        sync, failure = (self._issue, "DoesNotExist") if self.kind is CERTIFICATE else (self._verify, "ErrGetKeyPair")
        try:
            reason, message = await sync(obj)
        except (ValueError, StatusError) as error:
            reason, message = failure, str(error)
            if isinstance(error, StatusError):
                self.queue.add_after(self.key_of(obj), 1)
        if self.objects.at(self.key_of(obj)) is obj:  # Otherwise it has changed, or has gone with its CRD.
            fields = {"reason": reason, "message": message, "observedGeneration": obj["metadata"]["generation"]}
            status = with_condition(obj.get("status") or {}, "Ready", reason != failure, self.clock.now(), **fields)
            await self.update_status(self.kind, {"status": {}} | obj, status)

    def _spec(self, obj: JsonObject) -> JsonObject:
        """Return the simulated fields of an object's spec, and report the others. Raises `ValueError` if invalid."""
        known: JsonObject = deep_copy({"spec": obj.get("spec") or {}})
        fields = _ISSUER_SPEC if obj["kind"] in ISSUERS else _CERTIFICATE_SPEC
        schema = CompiledSchema(_object(spec=fields), kube=self.registry.kube)
        ignored = schema.coerce(known)
        if string_at(obj, "spec", "privateKey", "rotationPolicy") == "Never":
            ignored.append(SPEC / "privateKey" / "rotationPolicy")
        for path in ignored:
            self.warn(obj, NOT_SIMULATED, f"{path} is not simulated: it has no effect")
        if errors := schema.validate(known):
            raise ValueError(errors[0].text(self.registry.kube))
        return dict(known["spec"])

    def _ca(self, issuer: JsonObject) -> JsonObject | None:
        """Return the data of an issuer's Secret, or None if the issuer is self-signed. Raises `ValueError`."""
        if len(spec := self._spec(issuer)) != 1 or len(issuer["spec"]) != 1:
            raise ValueError("the issuer must have either selfSigned or ca, and nothing else")
        if "selfSigned" in spec:
            return None
        if secret := self.informers[SECRET].get(namespace_of(issuer) or "cert-manager", spec["ca"]["secretName"]):
            return dict(secret.get("data", {}))
        raise ValueError(f'Error getting keypair for CA issuer: secrets "{spec["ca"]["secretName"]}" not found')

    async def _verify(self, issuer: JsonObject) -> tuple[str, str]:
        if (ca := self._ca(issuer)) is not None:
            await asyncio.to_thread(lambda: import_module(_SIGNING).load_ca(ca))
        return ("IsReady", "") if ca is None else ("KeyPairVerified", "Signing CA verified")

    async def _issue(self, certificate: JsonObject) -> tuple[str, str]:
        spec, namespace, name = self._spec(certificate), namespace_of(certificate), name_of(certificate)
        link, secret = spec["issuerRef"], self.informers[SECRET].get(namespace, spec["secretName"]) or {}
        owner = self.objects.get(namespace, annotations_of(secret).get(_OWNER, name)) or certificate
        if owner is not certificate and string_at(owner, "spec", "secretName") == spec["secretName"]:
            raise ValueError(f'Secret was issued for "{name_of(owner)}"')
        data = {file: secret.get("data", {}).get(file) for file in ("tls.crt", "tls.key", "ca.crt")}
        if annotations_of(secret).get(_ISSUED) != digest([name, spec, data]):
            kind = ISSUERS.get(link.get("kind") or "Issuer") if link.get("group") in (None, "", GROUP) else None
            if kind is None:
                self.warn(certificate, NOT_SIMULATED, "An external issuer is not simulated: nothing is issued")
            if not (issuer := kind and self.informers[kind].get(namespace, link["name"])):
                raise ValueError(f'the issuer "{link["name"]}" was not found')
            ca = self._ca(issuer)
            data = await asyncio.to_thread(lambda: import_module(_SIGNING).issue(spec, ca))
            metadata = spec.get("secretTemplate", {}) | {"name": spec["secretName"], "namespace": namespace}
            own = {f"{GROUP}/issuer-{field}": link.get(field, "") for field in ("name", "kind", "group")}
            own |= {_OWNER: name, _ISSUED: digest([name, spec, data])}
            metadata["annotations"] = metadata.get("annotations", {}) | own
            secret = {"metadata": metadata, "type": secret.get("type", "kubernetes.io/tls"), "data": data}
            await self.client.apply(SECRET, secret, self.user(secret).with_group(MASTERS), self.component)
        return "Ready", "Certificate is up to date and has not expired"


class _Injector(Reconciler):
    """Sets the caBundle of the webhook configurations, CRDs or APIServices whose annotations ask for it."""

    component = "cert-manager-cainjector"

    @override
    def setup(self) -> None:
        for source in (SECRET, CERTIFICATE):
            self.watch(source, lambda _: filter(self._bundle, self.objects.all()))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        config: JsonObject = {"metadata": {name: obj["metadata"][name] for name in ("name", "resourceVersion")}}
        bundle = self._bundle(obj)
        injected = {"clientConfig": {"caBundle": bundle}}
        holders = [webhook["clientConfig"] for webhook in obj.get("webhooks", ())]
        if holders:
            config["webhooks"] = [{"name": webhook["name"]} | injected for webhook in obj["webhooks"]]
        elif string_at(obj, "spec", "conversion", "strategy") == "Webhook":
            holders = [obj["spec"]["conversion"]["webhook"]["clientConfig"]]
            config["spec"] = {"conversion": {"webhook": injected}}
        elif self.kind is API_SERVICE and "service" in obj["spec"] and not obj["spec"].get("insecureSkipTLSVerify"):
            holders = [obj["spec"]]
            config["spec"] = {"caBundle": bundle}
        if bundle and any(holder.get("caBundle") != bundle for holder in holders):
            await self.client.apply(self.kind, config, self.user(obj), self.component)

    def _bundle(self, obj: JsonObject) -> str:
        """Return the CA that an object's annotations refer to, or an empty string if it is not available."""
        if source := annotations_of(obj).get(f"{GROUP}/inject-ca-from"):
            namespace, _, name = source.partition("/")
            secret_name = string_at(self.informers[CERTIFICATE].get(namespace, name), "spec", "secretName")
            permission = _OWNER, name
        else:
            namespace, _, secret_name = annotations_of(obj).get(f"{GROUP}/inject-ca-from-secret", "").partition("/")
            permission = f"{GROUP}/allow-direct-injection", "true"
        secret = self.informers[SECRET].get(namespace, secret_name) or {}
        return string_at(secret, "data", "ca.crt") if permission in annotations_of(secret).items() else ""


class _Installer(_Injector):
    """Injects CAs into CRDs, and creates cert-manager's own: at start-up, and again when they are deleted."""

    @override
    async def start(self) -> None:
        await super().start()
        self.queue.add(*(self.prefix + name for name in _CRDS))
        await self.sync()

    @override
    async def sync_absent(self, key: str) -> None:
        if kind := _CRDS.get(name := key.removeprefix(self.prefix)):
            version = {
                "name": "v1",
                "served": True,
                "storage": True,
                "subresources": {"status": {}},
                "schema": _ANY_OBJECT,
            }
            names = {"kind": kind.kind, "plural": kind.plural, "shortNames": [*kind.short_names]}
            spec = {"group": GROUP, "names": names, "scope": "Namespaced" if kind.namespaced else "Cluster"}
            crd = await self.create(self.kind, {"metadata": {"name": name}, "spec": spec | {"versions": [version]}})
            # Own only a field that cannot differ, so that a server-side apply of the real CRD has no conflicts.
            entries = [crd["metadata"]["managedFields"][0] | {"fieldsV1": {"f:spec": {"f:group": {}}}}]
            await self.update(self.kind, with_metadata(self.objects.at(key) or crd, managedFields=entries))


class AdmittingCaller(NamedTuple):
    """Admits requests in place of the real cert-manager's webhook, unless ``services`` has an address for that."""

    caller: Caller
    services: ServiceResolver

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Respond for cert-manager's webhook, or pass the call on. Raises `CallFailed`."""
        if (service := config.service) and service.name.endswith("cert-manager-webhook"):
            request = (review := json.decode(body)).pop("request")
            if request.get("resource", {}).get("group", "").endswith(GROUP) and not self.services.find(service):
                return WebhookResponse(json.encode(review | {"response": {"uid": request["uid"], "allowed": True}}))
        return await self.caller.post(config, body, timeout_seconds=timeout_seconds)
