"""The libraries that a cluster adds to the standard one, and since which version: no other file of the room knows one."""

from __future__ import annotations

from collections.abc import Iterable

from crdkit.cel.declarations import Library
from crdkit.cel.extensions import lists as listextensions
from crdkit.cel.extensions import sets, string_format, strings
from crdkit.cel.libraries import authorization, cidr, ip, lists, named_formats, quantity, regex, semver, urls
from crdkit.cel.stdlib.containers import TWO_VARIABLES
from crdkit.meta.features import Feature
from crdkit.meta.version import KubeVersion


def libraries(known: KubeVersion, serving: KubeVersion) -> Iterable[Library]:
    """Yield the libraries introduced up to release ``known``, as release ``serving`` implements them."""
    yield urls.LIBRARY
    if not serving.has(Feature.STRICT_URL_PORTS):
        yield urls.BEFORE_1_36
    yield from (regex.LIBRARY, lists.LIBRARY, authorization.LIBRARY, quantity.LIBRARY, strings.LIBRARY)
    if not serving.has(Feature.CEL_EMPTY_LAST_INDEX_OF):
        yield strings.BEFORE_1_34
    yield from (string_format.LIBRARY, sets.LIBRARY, ip.LIBRARY, cidr.LIBRARY, named_formats.LIBRARY)
    if not serving.has(Feature.LABEL_KEY_WORDING):
        yield named_formats.BEFORE_1_34
    yield from (authorization.SELECTORS, TWO_VARIABLES)
    if known.has(Feature.CEL_SEMVER):
        yield semver.LIBRARY
    if known.has(Feature.CEL_LIST_EXTENSIONS):
        yield listextensions.LIBRARY
