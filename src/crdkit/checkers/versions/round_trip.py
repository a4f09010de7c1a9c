"""Converts custom resources to another version and back, to find the fields that do not survive."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import Converter
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.function import ConversionFunction
from crdkit.apiserver.conversion.losses import find_losses
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.dry_run import conversion
from crdkit.checkers.dry_run.crd import CRD
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.identity import group_kind
from crdkit.checkers.samples.nodes import format_path
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.convert import converter_for, split_inputs


@dataclass
class RoundTrip:
    """A check that ``objects`` survive conversion from the API version ``source`` to ``target`` and back.

    ``subject`` is the CRD name or file location to show in the report. `run` fills in ``problems``.
    """

    subject: str
    crd: CRD
    source: str
    target: str
    objects: list[JsonObject]
    untested: list[str] = field(default_factory=list)
    """The fields for which no valid object could be generated."""
    problems: list[str] = field(default_factory=list)

    async def run(self, converter: Converter) -> None:
        """Convert the custom resources to the target API version and back, to see whether they survive.

        Lost or changed fields are recorded in ``self.problems``. So is a conversion error, which ends the run.
        """
        crd, reported = self.crd.stored, set[tuple[str, bool]]()
        for obj in self.objects:
            original = deep_copy(obj)
            try:
                await conversion.convert(crd, original, self.source, converter)  # only prunes and defaults
                converted = await conversion.convert(crd, deep_copy(original), self.target, converter)
                restored = await conversion.convert(crd, converted, self.source, converter)
            except (ConversionFailed, ValueError) as error:
                self.problems.append(str(error))
                return
            for path, removed, before, after in find_losses(original, restored):
                if (path, removed) not in reported:
                    reported.add((path, removed))
                    self.problems.append(
                        f"{path}: {'lost' if removed else f'changed from {_show(before)} to {_show(after)}'}"
                    )


async def run_round_trips(
    inputs: Iterable[Input],
    version: str | None,
    *,
    kube: KubeVersion,
    function: ConversionFunction | None,
    services: ServiceResolver,
) -> list[RoundTrip]:
    """Convert the custom resources in ``inputs`` to ``version`` and back, and return what each round trip lost.

    If ``version`` is None, all other served or storage versions are tried. If ``inputs`` has only CRDs, sample
    objects with every field set are generated from their schemas. ``function``, if given, is called instead of the
    conversion webhook. Raises `NoInput`.
    """
    crds, documents = split_inputs(inputs, kube)
    try:
        if documents:
            trips = [trip for document in documents for trip in _for_document(document, crds, version)]
        else:
            trips = [trip for crd in crds.values() for trip in _generated(crd, version)]
    except ValueError as error:
        raise NoInput(str(error)) from error
    if not trips:
        raise NoInput("nothing to convert: a round trip needs a CRD with two versions")
    caller = HttpCaller(services)
    try:
        factory = ConverterFactory(caller)
        for trip in trips:
            await trip.run(converter_for(trip.crd, function, factory))
    finally:
        await caller.close()
    return trips


def _versions_in_use(crd: CRD) -> list[str]:
    return [version.name for version in crd.stored.versions if version.served or version.storage]


def _targets(crd: CRD, source: str, version: str | None) -> list[str]:
    names = [conversion.version_of(crd.stored, version).name] if version else _versions_in_use(crd)
    return [name for name in names if name != source]


def _for_document(document: Document, crds: dict[tuple[str, str], CRD], version: str | None) -> Iterator[RoundTrip]:
    subject = f"{document.file}:{document.line()}"
    group, kind = group_kind(document.value)
    if (crd := crds.get((group, kind))) is None:
        raise NoInput(f"{subject}: no CRD for {kind}.{group} in the input")
    source = conversion.version_of(crd.stored, document.value["apiVersion"]).name
    for target in _targets(crd, source, version):
        yield RoundTrip(subject, crd, source, target, [document.value])


def _generated(crd: CRD, version: str | None) -> Iterator[RoundTrip]:
    for source in _versions_in_use(crd):
        if targets := _targets(crd, source, version):
            objects, missing = Sampler(crd, source).covering_samples()
            if not objects:
                raise NoInput(f"cannot generate a valid {crd.kind} in {source}; add objects to the input")
            for target in targets:
                yield RoundTrip(crd.name, crd, source, target, objects, [format_path(path) for path in missing])


def _show(value: object) -> str:
    return json.encode(value).decode()
