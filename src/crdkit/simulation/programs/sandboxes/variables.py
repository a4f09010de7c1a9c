"""Computes the environment variables of a container, and expands the references to them.

See https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/.
"""

import os
import re
import site
import ssl
from base64 import b64decode
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from pathlib import Path
from typing import AnyStr, Final

from crdkit.apimachinery.gocompat import fmt, json, pem
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, SECRET
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value
from crdkit.apiserver.storage.cache import Cache
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import TRUST_BUNDLE, name_of, namespace_of, selects
from crdkit.simulation.services import cluster_ip

PROBES: Final = ("startupProbe", "readinessProbe", "livenessProbe")
_SEARCH_PATHS: Final = (
    "PATH",
    "LD_LIBRARY_PATH",
    "DYLD_LIBRARY_PATH",
    "PYTHONPATH",
    "NODE_PATH",
    "CLASSPATH",
    "GEM_PATH",
    "RUBYLIB",
    "PERL5LIB",
)
_INSTALLATIONS: Final = ("PYTHONHOME", "JAVA_HOME", "GEM_HOME", "BUNDLE_GEMFILE", "DOTNET_ROOT")
"""The variables that find a program's code. They come from the machine, as they would from the image."""
MAX_LENGTH: Final = 128 * 1024
"""Linux's limit for one argument or variable."""
_MAX_TOTAL: Final = 8 * 1024 * 1024


@record(frozen=False)
class Sources:
    """Looks up the values that the variables and volumes of a ``pod`` refer to. The methods raise `ValueError`."""

    cache: Cache
    pod: JsonObject
    allocatable: Mapping[str, str]
    services: Sequence[JsonObject] = ()
    """The Services that the pod gets variables for."""
    total: int = 0

    def counted(self, value: AnyStr) -> AnyStr:
        """Return a value after adding it to the pod's total, since a small pod can refer to a large value often."""
        self.total += len(value) + 1024
        if self.total > _MAX_TOTAL:
            raise ValueError(f"a pod's variables or volumes may take at most {_MAX_TOTAL >> 20} MiB")
        return value

    def data(self, field: str, link: JsonObject, *, binary: bool = False) -> dict[str, bytes]:
        """Return the contents of the Secret or ConfigMap that ``link`` refers to, as the value of ``field``."""
        kind, name = SECRET if field.startswith("secret") else CONFIG_MAP, link.get("name") or link.get("secretName")
        entry = self.cache.get(f"{kind.prefix}{namespace_of(self.pod)}/{name}")
        if entry is None and not link.get("optional"):
            raise ValueError(f"{kind.kind.lower()} {fmt.quote(name or '')} not found")
        data = _contents(entry.value, is_secret=kind is SECRET, binary=binary) if entry else {}
        for key in (entry["key"] for entry in (link, *link.get("items", ())) if "key" in entry):
            if key not in data and not link.get("optional"):
                raise ValueError(f"couldn't find key {key} in {kind.kind} {namespace_of(self.pod)}/{name}")
        return data

    def trust_anchors(self, projection: JsonObject) -> bytes:
        """Return the distinct certificates of the ClusterTrustBundles that a projection selects, in PEM format."""
        if "name" in projection:
            entry = self.cache.get(TRUST_BUNDLE.prefix + projection["name"])
            bundles = [json.decode(self.counted(entry.value))] if entry else []
            subject = f"clustertrustbundle.certificates.k8s.io {fmt.quote(projection['name'])}"
            fault = f"while getting ClusterTrustBundle: {subject} not found"
        else:
            # The name of a bundle begins with that of its signer.
            entries = self.cache.list(f"{TRUST_BUNDLE.prefix}{projection['signerName'].replace('/', ':')}:").entries
            signed = (json.decode(self.counted(entry.value)) for entry in entries)
            bundles = [bundle for bundle in signed if selects(projection.get("labelSelector"), bundle)]
            fault = "combination of signerName and labelSelector matched zero ClusterTrustBundles"
        if not bundles and not projection.get("optional"):
            raise ValueError(fault)
        blocks = (block for bundle in bundles for block in pem.blocks(bundle["spec"]["trustBundle"].encode()))
        certificates = dict.fromkeys(block.body for block in blocks if block.body)
        return "".join(map(ssl.DER_cert_to_PEM_cert, certificates)).encode()

    def downward(self, source: JsonObject, container: str = "") -> str:
        """Return the value of the ``fieldRef`` or ``resourceFieldRef`` in ``source``."""
        if link := source.get("resourceFieldRef"):
            specs = {member.name: member.spec for member in containers_of(self.pod)}
            bound, _, name = link["resource"].partition(".")
            given = specs.get(link.get("containerName") or container, {}).get("resources", {}).get(bound, {})
            amount = given.get(name, self.allocatable.get(name, "0") if bound == "limits" else "0")
            return str(-(-milli_value(amount) // (milli_value(link.get("divisor", "0")) or 1000)))
        path, _, key = source["fieldRef"]["fieldPath"].partition("['")
        section, _, field = path.partition(".")
        value = self.pod[section].get(field, "")
        if key:
            return str((value or {}).get(key.removesuffix("']"), ""))
        if isinstance(value, dict):
            return "\n".join(f"{name}={fmt.quote(text)}" for name, text in sorted(value.items()))
        return value if isinstance(value, str) else ",".join(entry["ip"] for entry in value)

    def variables(self, container: JsonObject, api_variables: Mapping[str, str]) -> dict[str, str]:
        """Return the variables of a container. They may override and refer to those of Services and of the API."""
        found = service_variables(self.services) | dict(api_variables)
        for source in container.get("envFrom", ()):
            field = "secretRef" if "secretRef" in source else "configMapRef"
            data = self.data(field, source[field])
            found |= {source.get("prefix", "") + key: os.fsdecode(self.counted(value)) for key, value in data.items()}
        for variable in container.get("env", ()):
            name, source = variable["name"], variable.get("valueFrom", {})
            if field := next((field for field in ("secretKeyRef", "configMapKeyRef") if field in source), ""):
                if (value := self.data(field, source[field]).get(source[field]["key"])) is not None:
                    found[name] = os.fsdecode(self.counted(value))
            elif "fileKeyRef" in source:
                raise ValueError(f"the fileKeyRef of {name} is not simulated")
            else:
                text = self.downward(source, container["name"]) if source else expand(variable.get("value", ""), found)
                found[name] = self.counted(text)
        return found


def service_variables(services: Iterable[JsonObject]) -> dict[str, str]:
    """Return the variables with the addresses of some Services, including those in the style of Docker's links.

    See https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables.
    """
    variables = {}
    for service in services:
        address = cluster_ip(service)
        ports = service["spec"].get("ports")
        if not address or not ports:
            continue
        prefix = _variable_name(name_of(service))
        variables[f"{prefix}_SERVICE_HOST"] = address
        variables[f"{prefix}_SERVICE_PORT"] = str(ports[0]["port"])
        for port in ports:
            number = str(port["port"])
            protocol = port["protocol"].lower()
            if "name" in port:
                variables[f"{prefix}_SERVICE_PORT_{_variable_name(port['name'])}"] = number
            link = f"{prefix}_PORT_{number}_{port['protocol']}"
            variables[link] = f"{protocol}://{address}:{number}"
            variables[f"{link}_PROTO"] = protocol
            variables[f"{link}_PORT"] = number
            variables[f"{link}_ADDR"] = address
            variables.setdefault(f"{prefix}_PORT", variables[link])
    return variables


def with_expanded_probes(container: JsonObject) -> JsonObject:
    """Return a container whose exec probes have their references expanded, to literal values only, as on a kubelet."""
    literal = {variable["name"]: variable.get("value", "") for variable in container.get("env", ())}
    expanded = dict(container)
    for field in PROBES:
        if action := container.get(field, {}).get("exec"):
            command = [expand(word, literal) for word in action["command"]]
            expanded[field] = container[field] | {"exec": {"command": command}}
    return expanded


def with_machine_variables(variables: Mapping[str, str], program: str) -> dict[str, str]:
    """Add the machine's variables that a program needs to find its code. No others reach it.

    A search path has the manifest's entries first. ``PATH`` ends with the directory of the program, so that commands
    in the container find its siblings.
    """
    result = {name: os.environ[name] for name in _INSTALLATIONS if name in os.environ}
    result["PYTHONUSERBASE"] = site.getuserbase()
    result["PYTHONUNBUFFERED"] = "1"
    result |= variables
    for name in _SEARCH_PATHS:
        parts = [variables.get(name)]
        if entries := os.environ.get(name):  # A relative entry would not be found from a container's workingDir.
            parts += [str(Path(entry).absolute()) for entry in entries.split(os.pathsep)]
        if name == "PATH":
            parts.append(str(Path(program).parent))
        if any(parts):
            result[name] = os.pathsep.join(filter(None, parts))
    return result


def _variable_name(name: str) -> str:
    return name.upper().replace("-", "_")


@lru_cache(4)
def _contents(stored: bytes, *, is_secret: bool, binary: bool) -> dict[str, bytes]:
    source, decode = json.decode(stored), b64decode if is_secret else str.encode
    data: dict[str, bytes] = {key: decode(value) for key, value in source.get("data", {}).items()}
    return data | {key: b64decode(value) for key, value in source.get("binaryData", {}).items() if binary}


def expand(text: str, variables: Mapping[str, str]) -> str:
    """Replace each known ``$(NAME)`` with its value, and ``$$`` with ``$``. Raises `ValueError` if that is too long."""
    parts, length = re.split(r"(\$\$|\$\([^)]{1,256}\))", text), 0
    for index, part in enumerate(parts):
        if index % 2:
            parts[index] = "$" if part == "$$" else variables.get(part[2:-1], part)
        if (length := length + len(parts[index])) > MAX_LENGTH:
            raise ValueError(f"an argument or variable is longer than {MAX_LENGTH} characters")
    return "".join(parts)
