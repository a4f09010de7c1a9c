#!/usr/bin/env python3
"""Write the API types, resources and feature gates of a Kubernetes source tree to scripts/data/VERSION.json.gz.

The result is the input of generate_type_table.py. It holds table rows, which docs/development/adding-a-kind.md
describes. Kubernetes generates its OpenAPI and protobuf definitions from the struct tags and comment markers of its Go
types, so those are all that this script needs. It relies on the sources being formatted by gofmt.
"""

import argparse
import gzip
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

OUTPUT = Path(__file__).resolve().parent / "data"
STAGING = "staging/src/k8s.io"
PACKAGES = (
    "api/*/v*",
    "apimachinery/pkg/apis/meta/v1",
    "apimachinery/pkg/types",
    "apiextensions-api*/pkg/apis/apiextensions/v1",  # Since 1.38, the server's module has only aliases of these types.
    "kube-aggregator/pkg/apis/apiregistration/v1",
)
GATE_FILES = (
    "pkg/features/kube_features.go",
    f"{STAGING}/client-go/features/known_features.go",
    f"{STAGING}/component-base/logs/api/v1/kube_features.go",
)
OPTIONAL_GATE_FILES = f"{STAGING}/component-base/*/features/kube_features.go"
SERVER_PACKAGE = "cmd/kube-apiserver"
UNSEEN_PACKAGES = (f"{STAGING}/client-go/", f"{STAGING}/component-base/logs")
"""The gates that these read only change how the server's own clients call it, and how it logs."""
PRIMITIVES = {"string", "bool", "int32", "int64", "float64", "[]byte"}

_COMMENTS = r"(?P<comments>(?:^[ \t]*(?://.*)?\n)*)"
_TYPE = re.compile(_COMMENTS + r"^type (?P<name>[A-Z]\w*) (?P<body>struct \{\n(?s:.*?)^\}|.+)", re.MULTILINE)
_FIELD = re.compile(_COMMENTS + r"^\t(?:(?P<name>\w+) +)?(?P<type>[\w.*\[\]]+) +`(?P<tags>.*?)`", re.MULTILINE)
_IMPORT = re.compile(r'^(?:\t|import )(?:(\w+) )?"(k8s\.io/.*)"', re.MULTILINE)
_CONSTANT = re.compile(r'^(?:\t|const )(\w+) +(?:([\w.]+) +)?= +(?:([\w.]+)\()?"(.*?)"', re.MULTILINE)


def row(*words: object, **options: object) -> str:
    """Format a table row. An option that is True becomes a flag, and a false one is left out."""
    cells = [str(word) for word in words]
    for key, value in options.items():
        if value is True:
            cells.append(key)
        elif value:
            cells.append(f"{key}={','.join(value) if isinstance(value, list) else value}")
    return " ".join(cells)


def compact(value: object) -> str:
    """Return JSON without spaces."""
    return json.dumps(value, separators=(",", ":"), sort_keys=True).replace(" ", r"\u0020")


def package_name(import_path: str) -> str:
    """Return the tables' name for a Go package: ``core.v1`` or ``resource``."""
    parts = import_path.split("/")
    return ".".join(parts[-2:]) if re.match(r"v\d", parts[-1]) else parts[-1]


class Markers:
    """The ``+name=value`` lines in the comments above a declaration."""

    def __init__(self, comments: str) -> None:
        self._pairs = re.findall(r"^\s*// ?\+([\w:.-]+)(?:=(.*?))?\s*$", comments, re.MULTILINE)

    def __contains__(self, name: str) -> bool:
        return bool(self.all(name))

    def all(self, name: str) -> list[str]:
        """Return the values of a repeatable marker."""
        return [value for key, value in self._pairs if key == name]

    def get(self, *names: str) -> str:
        """Return the value of the first of the markers that is present, or an empty string."""
        return next((value for name in names for value in self.all(name)), "")


@dataclass
class Declaration:
    """A Go type declaration, with the packages that its file imports."""

    package: str
    body: str
    markers: Markers
    imports: dict[str, str]


@dataclass
class Sources:
    """The declarations of the API packages. Types and constants have names such as ``core.v1.Pod``."""

    types: dict[str, Declaration] = field(default_factory=dict)
    constants: dict[str, str] = field(default_factory=dict)
    values: dict[str, set[str]] = field(default_factory=dict)
    """The values of the constants of each type."""
    borrowed: dict[str, set[str]] = field(default_factory=dict)
    """The constants of other packages that each type converts to values of its own."""
    kinds: set[str] = field(default_factory=set)
    expiring: set[str] = field(default_factory=set)
    """The kinds that a later release removes. From 1.38, an alpha version has no such release by default."""

    def read(self, path: Path) -> None:
        """Add the declarations of a Go file."""
        package, source = package_name(path.parent.as_posix()), path.read_text(encoding="utf-8")
        imports = {alias or name.rpartition("/")[2]: package_name(name) for alias, name in _IMPORT.findall(source)}
        for match in _TYPE.finditer(source):
            declaration = Declaration(package, match["body"], Markers(match["comments"]), imports)
            self.types.setdefault(f"{package}.{match['name']}", declaration)
        for name, declared, converted, value in _CONSTANT.findall(source):
            self.constants[f"{package}.{name}"] = value
            self.values.setdefault(f"{package}.{declared or converted}", set()).add(value)
        for declared, qualifier, name in re.findall(r"^\t\w+ += (\w+)\((\w+)\.(\w+)\)$", source, re.MULTILINE):
            self.borrowed.setdefault(f"{package}.{declared}", set()).add(f"{imports.get(qualifier)}.{name}")
        if path.name == "register.go":
            self.kinds |= {f"{package}.{name}" for name in re.findall(r"&(\w+)\{\}", source)}

    def read_lifecycles(self, path: Path) -> None:
        """Note the kinds for which a generated Go file names the release that removes them."""
        names = re.findall(r"\*(\w+)\) APILifecycleRemoved", path.read_text(encoding="utf-8"))
        self.expiring |= {f"{package_name(path.parent.as_posix())}.{name}" for name in names}

    def rows(self, name: str) -> list[str]:
        """Return the rows of a type: its heading, then its fields."""
        declaration, local_name = self.types[name], name.rpartition(".")[2]
        markers = declaration.markers
        if not declaration.body.startswith("struct"):
            is_enum = "enum" in markers or "k8s:enum" in markers
            underlying = self._expression(declaration.body.split()[0], declaration)
            wrapped = underlying.startswith("[]") and "protobuf.nullable" in markers
            borrowed = {self.constants[each] for each in self.borrowed.get(name, ()) if is_enum}
            values = [quote(value, safe="*/") for value in sorted(self.values.get(name, set()) | borrowed)]
            return [row(local_name, underlying, wrapped=wrapped, enum=is_enum and values)]
        fields = [match for match in _FIELD.finditer(declaration.body) if 'json:"-"' not in match["tags"]]
        heading = row(
            local_name,
            "struct",
            apiVersion=name in self.kinds and self._api_version(declaration.package),
            mapType=markers.get("structType", "mapType"),
            unions=_unions(markers, fields),
            **(self._lifecycle(name, declaration) if "genclient" in markers else {}),
        )
        return [heading, *(f"  {self._field_row(match, declaration)}" for match in fields)]

    def _api_version(self, package: str) -> str:
        return f"{self.constants[f'{package}.GroupName']}/{package.partition('.')[2]}".removeprefix("/")

    def _lifecycle(self, name: str, declaration: Declaration) -> dict[str, object]:
        """Return a resource's scope and, for a beta or alpha version, when it is deprecated and removed."""
        scope = {"scope": "Cluster" if "genclient:nonNamespaced" in declaration.markers else "Namespaced"}
        introduced, deprecated, removed, replacement = (
            declaration.markers.get(f"k8s:prerelease-lifecycle-gen:{marker}")
            for marker in ("introduced", "deprecated", "removed", "replacement")
        )
        if not introduced or re.search(r"\.v\d+$", declaration.package):
            return dict(scope)
        deprecated = deprecated or _three_releases_after(introduced)
        if not removed and name in self.expiring:
            removed = _three_releases_after(deprecated)
        return {**scope, "deprecated": deprecated, "removed": removed, "replacement": replacement}

    def _field_row(self, match: re.Match[str], owner: Declaration) -> str:
        tags, markers = dict(re.findall(r'(\w+):"(.*?)"', match["tags"])), Markers(match["comments"])
        name, *flags = tags.get("json", "").split(",")
        number = int(found[1]) if (found := re.search(r",(\d+)", tags.get("protobuf", ""))) else 0
        pointer = "*" * match["type"].startswith("*")
        expression = self._expression(match["type"].removeprefix("*"), owner)
        go_name = match["name"] or match["type"].rpartition(".")[2]
        if not name:
            return row(go_name, expression, number, inline=True)
        omit = "!" if "omitzero" in flags else "?" if "omitempty" in flags else ""
        default = markers.get("default")
        if reference := re.fullmatch(r"ref\((?:.*\.)?(\w+)\)", default):
            default = compact(self.constants[f"{owner.package}.{reference[1]}"])
        return row(
            name,
            pointer + expression + omit,
            number,
            required="required" in markers or not ("optional" in markers or omit),
            listType=markers.get("listType"),
            listMapKeys=markers.all("listMapKey"),
            mapType=markers.get("mapType", "structType"),
            patchStrategy=markers.get("patchStrategy"),
            patchMergeKey=markers.get("patchMergeKey"),
            default=default and compact(json.loads(default)),
            go=go_name != name[0].upper() + name[1:] and go_name,
            gates=re.findall(r"(?:^|,)(\w+)", ",".join(markers.all("featureGate"))),
        )

    def _expression(self, go_type: str, owner: Declaration, home: str = "") -> str:
        """Translate a Go type expression. Names in the package ``home``, by default the owner's, are not qualified."""
        home = home or owner.package
        if go_type in PRIMITIVES:
            return go_type
        if go_type.startswith("[]"):
            return "[]" + self._expression(go_type[2:].removeprefix("*"), owner, home)
        if match := re.fullmatch(r"map\[(.+?)\](.+)", go_type):
            return f"map[{self._expression(match[1], owner, home)}]{self._expression(match[2], owner, home)}"
        qualifier, _, name = go_type.rpartition(".")
        package = owner.imports.get(qualifier, qualifier) if qualifier else owner.package
        if (alias := self.types.get(f"{package}.{name}")) and alias.body.startswith("= "):
            return self._expression(alias.body.split()[1], alias, home)
        return name if package == home else f"{package}.{name}"


def _three_releases_after(version: str) -> str:
    major, minor = version.split(".")
    return f"{major}.{int(minor) + 3}"


def _unions(markers: Markers, fields: list[re.Match[str]]) -> str:
    """Return the ``x-kubernetes-unions`` of a struct as JSON, or an empty string."""
    union: dict[str, object] = {}
    members = {}
    for match in fields if "union" in markers else ():
        name = re.findall(r'json:"(\w*)', match["tags"])[0]
        if "unionDiscriminator" in Markers(match["comments"]):
            union["discriminator"] = name
        else:
            members[name] = match["name"]
    return compact([union | {"fields-to-discriminateBy": members}]) if members else ""


def read_types(tree: Path) -> dict[str, list[str]]:
    """Return the rows of every type in the API packages, by name."""
    sources = Sources()
    for pattern in PACKAGES:
        if not (paths := sorted((tree / STAGING).glob(f"{pattern}/*.go"))):
            raise SystemExit(f"{tree} has no {STAGING}/{pattern}")
        for path in paths:
            if path.name == "zz_generated.prerelease-lifecycle.go":
                sources.read_lifecycles(path)
            elif not re.search(r"generated|_test\.go", path.name):
                sources.read(path)
    return {name: sources.rows(name) for name, each in sorted(sources.types.items()) if not each.body.startswith("= ")}


def read_gates(tree: Path, version: str) -> list[str]:
    """Return a row for each feature gate that kube-apiserver accepts, with its stage and default in ``version``.

    A gate is ``inert`` if none of the server's code mentions it, as with the gates of the kubelet.
    """
    paths = [*(tree / name for name in GATE_FILES), *tree.glob(OPTIONAL_GATE_FILES)]
    source = re.sub(r"//.*", "", "\n".join(path.read_text(encoding="utf-8") for path in paths))
    names = {name: value for name, _, _, value in _CONSTANT.findall(source)}
    requirements = {
        name: [names.get(each, each) for each in re.findall(r"(\w+)(?![\w.])", required)]
        for name, required in re.findall(r"^\t(?:\w+\.)?(\w+): +\{([\w.,\s]+)\}", source, re.MULTILINE)
    }
    mentioned = _mentioned_names(tree)
    rows = {}
    for name, specs in re.findall(
        r"^\t+(?:\w+\.)?(\w+): +(\{(?:\s*\{.*\},\s*)+\}|\{Default.*\})", source, re.MULTILINE
    ):
        for spec in _specs_until(specs, version):
            stage = re.findall(r"PreRelease: (?:\w+\.)?(\w+)", spec) or ["GA"]
            rows[name] = row(
                names.get(name, name),
                stage[0],
                on=bool(re.search(r"\bDefault: true", spec)),
                locked="LockToDefault: true" in spec,
                inert=mentioned.isdisjoint((name, names.get(name, name))),
                requires=requirements.get(name),
            )
    return sorted(rows.values())


def _mentioned_names(tree: Path) -> set[str]:
    """Return the names that the server's code takes from a package of feature gates, or has as strings."""
    found = set()
    for path, source in _server_sources(tree):
        if path.relative_to(tree).as_posix().startswith(UNSEEN_PACKAGES):
            continue
        if path.parent.name == "features":  # Such a package declares gates, and only sometimes reads one.
            found.update(re.findall(r"\.Enabled\((?:\w+\.)?(\w+)", source))
            continue
        found.update(re.findall(r'"([A-Z]\w+)"', source))
        for alias, package in _IMPORT.findall(source):
            if package.endswith("/features"):
                found.update(re.findall(rf"\b{alias or 'features'}\.(\w+)", source))
    return found


def _server_sources(tree: Path) -> Iterator[tuple[Path, str]]:
    """Yield the Go files of the tree that kube-apiserver is built from, without the lines that are comments."""
    pending, seen = [SERVER_PACKAGE], {SERVER_PACKAGE}
    while pending:
        for path in (tree / pending.pop()).glob("*.go"):
            if path.name.endswith("_test.go"):
                continue
            source = re.sub(r"\n\t*//.*", "", path.read_text(encoding="utf-8"))
            yield path, source
            imported = {re.sub(f"^{STAGING}/kubernetes/", "", f"staging/src/{it}") for _, it in _IMPORT.findall(source)}
            pending += imported - seen
            seen |= imported


def read_resources(tree: Path) -> list[str]:
    """Return the resources below ``/apis`` with every API and gate turned on, such as ``batch/v1/jobs``."""
    groups = json.loads((tree / "api/discovery/aggregated_v2.json").read_bytes())["items"]
    return sorted(
        f"{group['metadata']['name']}/{version['version']}/{resource['resource']}"
        for group in groups
        for version in group["versions"]
        for resource in version["resources"]
    )


def _specs_until(specs: str, version: str) -> Iterator[str]:
    """Yield a gate's specifications, oldest first, without those of later releases."""
    minor = int(version.split(".")[1])
    for spec in re.findall(r"\{[^{}]*\}", specs):
        minors = dict(re.findall(r'(\w*Version): version\.MustParse\("1\.(\d+)"', spec))
        # By default, a server stays compatible with the preceding release.
        is_compatible = int(minors.get("MinCompatibilityVersion", 0)) < minor
        if is_compatible and int(minors.get("Version", 0)) <= minor:
            yield spec


def main() -> None:
    """Extract one Kubernetes version."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="a checkout of github.com/kubernetes/kubernetes")
    parser.add_argument("version", help="its minor version, such as 1.37")
    parser.add_argument("--output", type=Path, default=OUTPUT, help="directory to write to")
    arguments = parser.parse_args()
    tree = arguments.tree
    facts = {"types": read_types(tree), "gates": read_gates(tree, arguments.version), "resources": read_resources(tree)}
    content = gzip.compress(json.dumps(facts, indent=0).encode(), mtime=0)
    (arguments.output / f"{arguments.version}.json.gz").write_bytes(content)


if __name__ == "__main__":
    main()
