"""Compares offline validation with kube-apiserver's recorded responses for public CRDs and objects.

``python -m scripts.public_crds`` prints the differences. The responses were recorded from 1.33 and 1.36, with
dryRun=All and fieldValidation=Warn.
"""

import hashlib
import json
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from crdkit.apiextensions.crd import decoding
from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.version import V1_36, KubeVersion
from crdkit.checkers.dry_run.crd import InternalCRD, validate_crd
from crdkit.checkers.dry_run.result import ValidationResult
from scripts.support.shared_data import SHARED

DIRECTORY = SHARED / "crds"


@dataclass
class Difference:
    where: str
    recorded: Any
    ours: Any

    def __str__(self) -> str:
        return f"{self.where}\n  real: {json.dumps(self.recorded)}\n  ours: {json.dumps(self.ours)}"


@dataclass
class Tally:
    crds: int = 0
    objects: int = 0
    same_code: int = 0


def recorded(kube: KubeVersion) -> dict[str, Any]:
    projects: dict[str, Any] = json.loads((DIRECTORY / f"verdicts-{kube}.json").read_text())["projects"]
    return projects


def compare(project: str, record: dict[str, Any], kube: KubeVersion, tally: Tally) -> Iterator[Difference]:
    crds: dict[tuple[str, str], InternalCRD] = {}
    for name, expected in record["definitions"].items():
        result = validate_crd(yaml.decode((DIRECTORY / project / "crds" / name).read_bytes())[0], kube)
        tally.crds += 1
        yield from _differences(f"{project}/{name}", expected, result, tally)
        if result.object is not None:
            spec = _digest(decoding.normalize(result.object, kube=kube)["spec"])
            if spec != expected.get("spec"):
                yield Difference(f"{project}/{name}: stored spec", expected.get("spec"), spec)
            loaded = InternalCRD.from_result(result, kube)
            crds[loaded.group, loaded.kind] = loaded
    for name, expected in record["objects"].items():
        if expected["code"] == 0:
            continue
        obj = _as_sent(yaml.decode((DIRECTORY / project / "objects" / name).read_bytes())[0])
        tally.objects += 1
        crd = crds.get((obj["apiVersion"].rpartition("/")[0], obj["kind"]))
        if crd is None:
            yield Difference(f"{project}/{name}", expected, "no CRD")
            continue
        if crd.namespaced:
            obj["metadata"]["namespace"] = f"crds-{project}"
        yield from _differences(f"{project}/{name}", expected, crd.admit(obj), tally)


def _digest(value: Any) -> str:
    """Hash a stored spec as the recordings do."""
    text = json.dumps(_as_sent(value), sort_keys=True, separators=(",", ":"))
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def _as_sent(value: Any) -> Any:
    """Convert integral floats to integers, as the recording client did."""
    if isinstance(value, dict):
        return {key: _as_sent(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_as_sent(item) for item in value]
    return int(value) if isinstance(value, float) and value.is_integer() and abs(value) < 1e15 else value


def _differences(where: str, expected: dict[str, Any], result: ValidationResult, tally: Tally) -> Iterator[Difference]:
    if expected["code"] == 500 and "conversion webhook" in expected["message"]:
        return  # the webhook was not running during the recording
    tally.same_code += expected["code"] == result.code
    real, ours = _summarize_recording(expected), _summarize_result(result)
    yield from (Difference(f"{where}: {key}", real[key], ours[key]) for key in real if real[key] != ours[key])


def _summarize_recording(expected: dict[str, Any]) -> dict[str, Any]:
    causes = [
        f"{cause.get('field', '')}: {cause['message']} ({cause['reason']})" for cause in expected.get("causes") or ()
    ]
    return {
        "code": expected["code"],
        "causes": sorted(set(causes)),
        "message": "" if causes or expected["code"] == 404 else expected.get("message", ""),
        "warnings": sorted(expected.get("warnings", ())),
        "object": _without_generated_name(expected.get("object")),
    }


def _summarize_result(result: ValidationResult) -> dict[str, Any]:
    causes = [
        f"{error.field}: {error.message} ({error.reason})"
        for error in result.errors
        if error.field and result.code != 404
    ]
    return {
        "code": result.code,
        "causes": sorted(set(causes)),
        "message": "" if causes or result.code == 404 else result.message,
        "warnings": sorted(result.warnings),
        "object": None
        if result.object is None or result.object["kind"] == "CustomResourceDefinition"
        else _without_generated_name(result.object),
    }


def _without_generated_name(obj: Any) -> Any:
    if obj is None:
        return None
    obj = json.loads(json.dumps(obj))
    if "generateName" in obj["metadata"]:
        obj["metadata"].pop("name", None)
    return obj


def main() -> None:
    kube = KubeVersion.parse(sys.argv[1]) if len(sys.argv) > 1 else V1_36
    tally = Tally()
    for project, record in recorded(kube).items():
        for difference in compare(project, record, kube, tally):
            print(difference)
    print(tally)


if __name__ == "__main__":
    main()
