"""cert-manager's controllers, which issue certificates and inject CAs, and a stand-in for its admission webhook.

**From a Certificate to a Secret.** A Certificate names an issuer and a Secret. The issuer is either ``selfSigned``, or
a ``ca`` whose key pair is in another Secret. `_Issuance` generates a key, signs a certificate for it, and applies
both to the Certificate's Secret. It also annotates the Secret with a hash of the spec and the data, and issues again
only when that hash no longer fits, so never because of age. The Ready condition of the Certificate reports the result.

**CA injection.** A webhook configuration, a CRD or an APIService can name a Certificate in the annotation
``cert-manager.io/inject-ca-from``, or a Secret in ``cert-manager.io/inject-ca-from-secret``. `_Injector` copies
``ca.crt`` from that Secret into the object's ``caBundle``, so that the API server trusts the server behind the object.

See https://cert-manager.io/docs/usage/certificate/ and https://cert-manager.io/docs/concepts/ca-injector/.
"""

import asyncio
from importlib import import_module
from typing import Final, NamedTuple, override

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, deep_copy, string_at
from crdkit.apimachinery.scheme.kinds import (
    CUSTOM_RESOURCE_DEFINITION,
    MUTATING_WEBHOOKS,
    SECRET,
    VALIDATING_WEBHOOKS,
    BuiltinKind,
)
from crdkit.apiserver.aggregation.remote_apis import API_SERVICE
from crdkit.apiserver.auth.user import MASTERS
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.webhooks.caller import Caller, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.simulation.cert_manager import kinds
from crdkit.simulation.cert_manager.kinds import CERTIFICATE, GROUP, ISSUERS, KINDS_BY_CRD
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import digest, name_of, namespace_of, with_condition, with_metadata
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED

_CERTIFICATE_NAME: Final = f"{GROUP}/certificate-name"
"""The annotation of a Secret that names the Certificate for which it was issued."""
_ISSUED: Final = "crdkit/issued"
"""The annotation of a Secret with a hash of its data, and of the name and the spec of its Certificate."""
_SIGNING: Final = f"{__package__}.signing"
"""The module that does the cryptography. Importing it is slow, so that happens in a thread, when it is first needed."""


def cert_manager(environment: Environment) -> list[Reconciler]:
    """Return the controllers that simulate cert-manager."""
    issuance = [_Issuance(environment, kind) for kind in KINDS_BY_CRD.values()]
    injectors = [_Injector(environment, kind) for kind in (MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS, API_SERVICE)]
    return [_Installer(environment, CUSTOM_RESOURCE_DEFINITION), *issuance, *injectors]


def _is_up_to_date(secret: JsonObject, certificate_name: str, spec: JsonObject) -> bool:
    """Return whether a Secret still has the data that was issued for a Certificate with this spec."""
    data = {file: secret.get("data", {}).get(file) for file in ("tls.crt", "tls.key", "ca.crt")}
    return annotations_of(secret).get(_ISSUED) == digest([certificate_name, spec, data])


def _issuer_kind(reference: JsonObject) -> BuiltinKind | None:
    """Return the kind that an ``issuerRef`` names, or None for an external issuer, which is not cert-manager's own."""
    if reference.get("group") not in (None, "", GROUP):
        return None
    return ISSUERS.get(reference.get("kind") or "Issuer")


def _build_secret(certificate: JsonObject, spec: JsonObject, data: JsonObject, old: JsonObject) -> JsonObject:
    """Return the Secret to apply for newly issued ``data``. It keeps the immutable type of the ``old`` Secret."""
    name = name_of(certificate)
    template = spec.get("secretTemplate", {})
    annotations = {
        **template.get("annotations", {}),
        **{f"{GROUP}/issuer-{field}": spec["issuerRef"].get(field, "") for field in ("name", "kind", "group")},
        _CERTIFICATE_NAME: name,
        _ISSUED: digest([name, spec, data]),
    }
    metadata = {"name": spec["secretName"], "namespace": namespace_of(certificate), "annotations": annotations}
    return {"metadata": template | metadata, "type": old.get("type", "kubernetes.io/tls"), "data": data}


class _Issuance(Reconciler):
    """Issues Certificates, or verifies the issuers of one kind, and sets their Ready condition.

    A `ValueError` in any step means that the object is not ready, and its text becomes the condition's message.
    """

    component = field_manager = "cert-manager"

    @override
    def setup(self) -> None:
        self.watch(SECRET, lambda secret: self.objects.all() if "tls.crt" in secret.get("data", ()) else ())
        if self.kind is CERTIFICATE:  # A Certificate can wait for its issuer, or for a rival to give up its Secret.
            for kind in KINDS_BY_CRD.values():
                self.watch(kind, lambda _: self.objects.all())

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        sync = self._sync_certificate if self.kind is CERTIFICATE else self._sync_issuer
        try:
            reason, message = await sync(obj)
        except (ValueError, StatusError) as error:
            if isinstance(error, StatusError):  # The server has rejected the Secret, perhaps only for now.
                self.queue.add_after(self.key_of(obj), 1)
            reason = "DoesNotExist" if self.kind is CERTIFICATE else "ErrGetKeyPair"
            await self._set_ready(obj, reason, str(error), is_ready=False)
        else:
            await self._set_ready(obj, reason, message, is_ready=True)

    async def _set_ready(self, obj: JsonObject, reason: str, message: str, *, is_ready: bool) -> None:
        """Set an object's Ready condition, unless the object has changed or was deleted while a thread was signing."""
        if self.objects.at(self.key_of(obj)) is obj:
            fields = {"reason": reason, "message": message, "observedGeneration": obj["metadata"]["generation"]}
            status = with_condition(obj.get("status") or {}, "Ready", is_ready, self.clock.now(), **fields)
            await self.update_status(self.kind, {"status": {}} | obj, status)

    async def _sync_issuer(self, issuer: JsonObject) -> tuple[str, str]:
        """Check that an issuer can sign, and return the reason and the message of its Ready condition."""
        ca = self._ca(issuer)
        if ca is None:
            return "IsReady", ""
        await asyncio.to_thread(lambda: import_module(_SIGNING).load_ca(ca))
        return "KeyPairVerified", "Signing CA verified"

    async def _sync_certificate(self, certificate: JsonObject) -> tuple[str, str]:
        """Issue a Certificate unless its Secret is up to date. Return the reason and message of its Ready condition."""
        spec = self._simulated_spec(certificate, kinds.CERTIFICATE_SPEC)
        old = self.informers[SECRET].get(namespace_of(certificate), spec["secretName"]) or {}
        # Two Certificates with the same Secret would overwrite it in turn, so the first one keeps it.
        holder = self.objects.get(namespace_of(certificate), annotations_of(old).get(_CERTIFICATE_NAME, ""))
        if holder and holder is not certificate and string_at(holder, "spec", "secretName") == spec["secretName"]:
            raise ValueError(f'Secret was issued for "{name_of(holder)}"')
        if not _is_up_to_date(old, name_of(certificate), spec):
            ca = self._ca(self._issuer(certificate, spec["issuerRef"]))
            data = await asyncio.to_thread(lambda: import_module(_SIGNING).issue(spec, ca))
            secret = _build_secret(certificate, spec, data, old)
            await self.client.apply(SECRET, secret, self.user(secret).with_group(MASTERS), self.component)
        return "Ready", "Certificate is up to date and has not expired"

    def _simulated_spec(self, obj: JsonObject, spec_schema: JsonObject) -> JsonObject:
        """Return the fields of an object's spec that a schema has, if they are valid. Other fields get an Event."""
        pruned: JsonObject = deep_copy({"spec": obj.get("spec") or {}})
        schema = CompiledSchema(kinds.object_schema(spec=spec_schema), kube=self.registry.kube)
        ignored = schema.coerce(pruned)
        if string_at(obj, "spec", "privateKey", "rotationPolicy") == "Never":  # Each issuance generates a new key.
            ignored.append(SPEC / "privateKey" / "rotationPolicy")
        for path in ignored:
            self.warn(obj, NOT_SIMULATED, f"{path} is not simulated: it has no effect", Category.LIMITATION)
        if errors := schema.validate(pruned):
            raise ValueError(errors[0].text(self.registry.kube))
        return dict(pruned["spec"])

    def _issuer(self, certificate: JsonObject, reference: JsonObject) -> JsonObject:
        """Return the Issuer or the ClusterIssuer that a Certificate's ``issuerRef`` names."""
        kind = _issuer_kind(reference)
        if kind is None:
            self.warn(certificate, NOT_SIMULATED, "An external issuer is not simulated: nothing is issued")
        elif issuer := self.informers[kind].get(namespace_of(certificate), reference["name"]):
            return issuer
        raise ValueError(f'the issuer "{reference["name"]}" was not found')

    def _ca(self, issuer: JsonObject) -> JsonObject | None:
        """Return the data of the Secret with an issuer's key pair, or None if the issuer is self-signed."""
        spec = self._simulated_spec(issuer, kinds.ISSUER_SPEC)
        if len(spec) != 1 or len(issuer["spec"]) != 1:
            raise ValueError("the issuer must have either selfSigned or ca, and nothing else")
        if "selfSigned" in spec:
            return None
        namespace = namespace_of(issuer) or "cert-manager"  # A ClusterIssuer uses cert-manager's own namespace.
        if secret := self.informers[SECRET].get(namespace, spec["ca"]["secretName"]):
            return dict(secret.get("data", {}))
        raise ValueError(f'Error getting keypair for CA issuer: secrets "{spec["ca"]["secretName"]}" not found')


def _requested_ca(obj: JsonObject, informers: Informers) -> str:
    """Return the CA that an object's annotations ask for, in base64, or "" if there is none or it is not available.

    The Secret must agree: it must have been issued for the named Certificate, or else allow direct injection.
    """
    if source := annotations_of(obj).get(f"{GROUP}/inject-ca-from"):
        namespace, _, name = source.partition("/")
        secret_name = string_at(informers[CERTIFICATE].get(namespace, name), "spec", "secretName")
        required_annotation = (_CERTIFICATE_NAME, name)
    else:
        namespace, _, secret_name = annotations_of(obj).get(f"{GROUP}/inject-ca-from-secret", "").partition("/")
        required_annotation = (f"{GROUP}/allow-direct-injection", "true")
    secret = informers[SECRET].get(namespace, secret_name) or {}
    return string_at(secret, "data", "ca.crt") if required_annotation in annotations_of(secret).items() else ""


def _injection(kind: BuiltinKind, obj: JsonObject, bundle: str) -> JsonObject | None:
    """Return the fields to apply so that each ``caBundle`` of an object is ``bundle``, or None if nothing would change.

    A CRD has a bundle only for a conversion webhook, and an APIService only for a Service that it verifies.
    """
    injected = {"clientConfig": {"caBundle": bundle}}
    if any(webhook["clientConfig"].get("caBundle") != bundle for webhook in obj.get("webhooks", ())):
        return {"webhooks": [{"name": webhook["name"]} | injected for webhook in obj["webhooks"]]}
    spec = obj.get("spec", {})
    has_conversion_webhook = string_at(spec, "conversion", "strategy") == "Webhook"
    if has_conversion_webhook and spec["conversion"]["webhook"]["clientConfig"].get("caBundle") != bundle:
        return {"spec": {"conversion": {"webhook": injected}}}
    verifies_service = kind is API_SERVICE and "service" in spec and not spec.get("insecureSkipTLSVerify")
    if verifies_service and spec.get("caBundle") != bundle:
        return {"spec": {"caBundle": bundle}}
    return None


class _Injector(Reconciler):
    """Sets the caBundle of the webhook configurations, CRDs or APIServices whose annotations ask for it."""

    component = "cert-manager-cainjector"

    @override
    def setup(self) -> None:
        for source in (SECRET, CERTIFICATE):
            self.watch(source, lambda _: [obj for obj in self.objects.all() if _requested_ca(obj, self.informers)])

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        bundle = _requested_ca(obj, self.informers)
        if bundle and (fields := _injection(self.kind, obj, bundle)):
            # With the resourceVersion, the request fails if the object has changed in the meantime.
            metadata = {"name": name_of(obj), "resourceVersion": obj["metadata"]["resourceVersion"]}
            await self.client.apply(self.kind, {"metadata": metadata} | fields, self.user(obj), self.component)


class _Installer(_Injector):
    """Injects CAs into CRDs, and creates cert-manager's own CRDs: at start-up, and again when they are deleted."""

    @override
    async def start(self) -> None:
        await super().start()
        self.queue.add(*(self.prefix + name for name in KINDS_BY_CRD))
        await self.sync()

    @override
    async def sync_absent(self, key: str) -> None:
        name = key.removeprefix(self.prefix)
        if name in KINDS_BY_CRD:
            crd = await self.create(self.kind, kinds.build_crd(KINDS_BY_CRD[name]))
            entries = kinds.own_fields(crd)
            await self.update(self.kind, with_metadata(self.objects.at(key) or crd, managedFields=entries))


class AdmittingCaller(NamedTuple):
    """Admits requests in place of the real cert-manager's webhook, unless ``services`` has an address for its Service.

    A test suite may install the real cert-manager's manifests. Its pods are only simulated, so every call would fail.
    """

    caller: Caller
    services: ServiceResolver

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Respond for cert-manager's webhook, or pass the call on. Raises `CallFailed`."""
        if config.service and config.service.name.endswith("cert-manager-webhook"):
            review = json.decode(body)
            request = review.pop("request")
            if string_at(request, "resource", "group").endswith(GROUP) and not self.services.find(config.service):
                return WebhookResponse(json.encode(review | {"response": {"uid": request["uid"], "allowed": True}}))
        return await self.caller.post(config, body, timeout_seconds=timeout_seconds)
