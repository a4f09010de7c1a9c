"""Parses the names of images as a container runtime does. No image is ever pulled.

See https://kubernetes.io/docs/concepts/containers/images/#image-names.
"""

import hashlib
import re
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt

_DOCKER_HUB: Final = "docker.io"
_PATH_PART: Final = r"[a-z0-9]++(?>(?:__|[._]|-++)[a-z0-9]++)*+"
_IMAGE: Final = re.compile(
    rf"(?:(?:[A-Za-z0-9][A-Za-z0-9.-]*+|\[[0-9A-Fa-f:]++\])(?::[0-9]++)?/)?{_PATH_PART}(?>/{_PATH_PART})*+"
    r"(?::\w[\w.-]{0,127})?(?:@sha(?:256:[0-9a-f]{64}|384:[0-9a-f]{96}|512:[0-9a-f]{128}))?",
    re.ASCII,
)
"""A registry, a repository, a tag and a digest."""


class _Name(NamedTuple):
    registry: str
    repository: str
    tag: str
    digest: str


def _parse(image: str) -> _Name:
    name, _, digest = image.partition("@")
    registry, slash, path = name.partition("/")
    is_host = "." in registry or ":" in registry or registry == "localhost" or registry != registry.lower()
    if not (slash and is_host):
        registry = _DOCKER_HUB
        path = name
    if registry == "index.docker.io":
        registry = _DOCKER_HUB
    repository, _, tag = path.partition(":")
    if registry == _DOCKER_HUB and "/" not in repository:
        repository = f"library/{repository}"
    return _Name(registry, repository, tag, digest)


def name_fault(image: str) -> str:
    """Return the kubelet's message if the name of an image is malformed, and otherwise an empty string."""
    if _IMAGE.fullmatch(image):
        return ""
    cause = "invalid reference format"
    repository = _parse(image).repository
    if repository != repository.lower():
        cause += f": repository name ({repository}) must be lowercase"
    quoted = fmt.quote(image)
    return f"Failed to apply default image tag {quoted}: couldn't parse image name {quoted}: {cause}"


def full_name(image: str) -> str:
    """Return the name that a runtime reports for an image, such as ``docker.io/library/nginx:latest`` for ``nginx``."""
    name = _parse(image)
    if name.digest:
        return f"{name.registry}/{name.repository}@{name.digest}"
    return f"{name.registry}/{name.repository}:{name.tag or 'latest'}"


def image_id(image: str) -> str:
    """Return the ID of an image, which is its repository and digest. If the name has no digest, one is made up."""
    name = _parse(image)
    digest = name.digest or "sha256:" + hashlib.sha256(full_name(image).encode()).hexdigest()
    return f"{name.registry}/{name.repository}@{digest}"
