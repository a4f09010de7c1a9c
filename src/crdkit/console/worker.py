"""The subprocess in which the web console analyzes CRDs, so that a costly analysis cannot stall the server.

Each line of standard input is a JSON request whose ``tool`` field selects the analysis. Each line of standard output
is an HTTP status code, a space and a JSON response.
"""

import os
import sys
import threading
import time
from typing import Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.status import failure
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.diff.release.crds import diff_versions
from crdkit.checkers.samples.sampler import sample
from crdkit.console import playground
from crdkit.console.analysis import analyze
from crdkit.system import SYSTEM

MAX_MEMORY_BYTES: Final = 2 << 30


def main() -> None:
    """Read the web console's analysis requests from standard input, one per line, and print a response to each."""
    SYSTEM.limit_own_memory(MAX_MEMORY_BYTES)
    threading.Thread(target=_exit_with_parent, args=(os.getppid(),), daemon=True).start()
    for line in sys.stdin.buffer:
        sys.stdout.buffer.write(b"%d %b\n" % respond(line))
        sys.stdout.buffer.flush()


def respond(request: bytes) -> tuple[int, bytes]:
    """Run the analysis that a JSON request from the web console asks for, and return an HTTP status code and body."""
    try:
        return 200, json.encode(_run_tool(json.decode(request)))
    except (ValueError, json.JsonError) as error:
        message = str(error)
    except RecursionError, MemoryError:
        message = "the input is too complex to analyze"
    return 400, json.encode(failure(400, "BadRequest", message))


def _run_tool(request: Json) -> JsonObject:
    def parameter[T](name: str, expected: type[T]) -> T:
        if isinstance(request, dict) and isinstance(value := request.get(name), expected):
            return value
        raise ValueError(f"parameter {name} is missing or has the wrong type")

    analysis = analyze(parameter("crd", str), KubeVersion.parse(parameter("kubeVersion", str)))
    match parameter("tool", str):
        case "analyze":
            return analysis.as_json()
        case "compare":
            changes = diff_versions(analysis.require_crd(), parameter("from", str), parameter("to", str))
            return {"changes": [change.as_json() for change in changes]}
        case "sample":
            obj = sample(analysis.require_crd(), parameter("version", str), full=parameter("full", bool))
            return {"yaml": yaml.encode(obj).decode()}
        case "validate":
            new, old, strict = parameter("object", str), parameter("oldObject", str), parameter("strict", bool)
            subresource = parameter("subresource", str)
            analysis = analysis.with_field_validation(strict=strict)
            write = playground.dry_run(analysis.crd, new, old, subresource, strict=strict) if analysis.crd else None
            return {"analysis": analysis.as_json(), "write": write}
    raise ValueError("unknown tool")


def _exit_with_parent(parent_pid: int) -> None:
    """Wait until the parent server process is gone, then exit, so that this worker is never left running."""
    while os.getppid() == parent_pid:
        time.sleep(0.5)
    os._exit(1)


if __name__ == "__main__":
    main()
