"""Validation and table columns for ClusterTrustBundles (certificates.k8s.io/v1)."""

from collections import defaultdict
from collections.abc import Iterator
from functools import partial
from typing import Final, override

from cryptography import x509

from crdkit.apimachinery.gocompat import fmt, pem
from crdkit.apimachinery.gocompat.certificate import parse_certificate
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.tables.builder import NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import max_bytes
from crdkit.apiserver.resources.builtin.declarative import as_promoted
from crdkit.apiserver.resources.builtin.field_types.signer_names import validate_signer_name
from crdkit.apiserver.resources.builtin.rules import Scope, first_failure, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy


def _name_problems(signer: str, name: str) -> list[str]:
    prefix = f"{signer.replace('/', ':')}:" if signer else ""
    if not name.startswith(prefix):
        return [f"ClusterTrustBundle for signerName {signer} must be named with prefix {prefix}"]
    if ":" in name and not signer:
        return ['ClusterTrustBundle without signer name must not have ":" in its name']
    return names.dns1123_subdomain(name.removeprefix(prefix))


def _anchor_problem(block: pem.Block) -> str | None:
    if block.type != "CERTIFICATE":
        return f"has bad block type: {block.type}"
    if block.has_headers:
        return "has PEM block headers"
    try:
        extensions = parse_certificate(block.body or b"").fields.extensions
    except ValueError, TypeError, x509.DuplicateExtension, x509.UnsupportedGeneralNameType:
        return "does not parse as X.509"
    for extension in extensions:
        if isinstance(extension.value, x509.BasicConstraints) and extension.value.ca:
            return None
    return "does not have the CA bit set"


def _bundle_problems(bundle: str) -> list[str]:
    blocks = [block for block in pem.blocks(bundle.encode()) if block.body is not None or block.has_headers]
    if not blocks:
        return ["at least one trust anchor must be provided"]
    problems = []
    positions = defaultdict(list)
    for index, block in enumerate(blocks):
        positions[block.body].append(index)
        if problem := _anchor_problem(block):
            problems.append(f"entry {index} {problem}")
    repeats = [indices for indices in positions.values() if len(indices) > 1]
    return problems or [f"duplicate trust anchor (indices {fmt.format_value(indices)})" for indices in repeats]


def _validate_bundle(bundle: str, path: FieldPath, _scope: Scope) -> list[FieldError]:
    return [errors.invalid(path, "<value omitted>", problem) for problem in _bundle_problems(bundle)]


_SPEC: Final = struct(signerName=validate_signer_name, trustBundle=first_failure(max_bytes(2**20), _validate_bundle))


class ClusterTrustBundleStrategy(BuiltinStrategy):
    """Validates ClusterTrustBundles, whose names begin with that of their signer."""

    allow_unconditional_update = False
    metadata_rules = CORE_METADATA_RULES
    spec_check = staticmethod(_SPEC)
    selectable_paths = ("spec.signerName",)
    table_columns = (
        NAME_COLUMN,
        column("SignerName", "The signer that the bundle is for.", lambda obj: obj["spec"].get("signerName", "<none>")),
    )

    def __init__(self, info: ResourceInfo, kind: BuiltinKind) -> None:
        super().__init__(info, kind)
        self.tracks_generation = self.kube.has(Feature.CERTIFICATE_GENERATIONS)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        yield from as_promoted(self.validate_unchanged(new, old, "spec.signerName"), self.kube)

    @override
    def validate_metadata(self, obj: JsonObject) -> Iterator[FieldError]:
        name_check = partial(_name_problems, obj["spec"].get("signerName", ""))
        yield from objectmeta.check_create(
            obj["metadata"], METADATA, namespaced=False, name_check=name_check, kube=self.kube
        )
        yield from self._validate_finalizers(obj)
