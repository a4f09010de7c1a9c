"""The Kubernetes CEL libraries, and which libraries each Kubernetes version enables."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.declarations import Library
from crdkit.cel.extensions import lists as extended_lists
from crdkit.cel.extensions import sets, string_format, strings
from crdkit.cel.libraries import authorization, cidr, ip, lists, named_formats, quantity, regex, semver, urls
from crdkit.cel.stdlib import comparisons, optionals, time
from crdkit.cel.stdlib import strings as standard_strings
from crdkit.cel.stdlib.containers import TWO_VARIABLES

_LEGACY: Final = {
    Feature.CEL_CHECKED_SEARCH_OFFSET: strings.LEGACY_SEARCH_OFFSET,
    Feature.CEL_EMPTY_LAST_INDEX_OF: strings.LEGACY_LAST_INDEX_OF,
    Feature.CEL_NO_INT_DURATION: time.LEGACY_INT_DURATION,
    Feature.CEL_STRICT_OPTIONALS: optionals.LEGACY,
    Feature.CEL_STRING_MATCH_COSTS: standard_strings.LEGACY_COSTS,
    Feature.CEL_UNORDERED_NAN: comparisons.LEGACY_NAN,
}
"""The library that restores the earlier behaviour for a release without each feature."""


def libraries(compatibility: KubeVersion, kube: KubeVersion) -> Iterator[Library]:
    """Yield the CEL function libraries that an expression may use.

    The Kubernetes version ``compatibility`` decides which libraries are available. The server's version ``kube``,
    which may be newer, decides how their functions behave.
    """
    yield from (urls.library(kube), regex.LIBRARY, lists.LIBRARY, authorization.LIBRARY)
    yield from (quantity.LIBRARY, strings.LIBRARY, string_format.LIBRARY, sets.LIBRARY, ip.LIBRARY, cidr.LIBRARY)
    yield from (quantity.parser(kube), named_formats.library(kube), TWO_VARIABLES)
    yield from (library for feature, library in _LEGACY.items() if not kube.has(feature))
    if compatibility.has(Feature.CEL_SEMVER):
        yield semver.LIBRARY
    if compatibility.has(Feature.CEL_LIST_EXTENSIONS):
        yield extended_lists.LIBRARY
        if not kube.has(Feature.CEL_CHECKED_LIST_SIZES):
            yield extended_lists.LEGACY_SIZES
        if kube.has(Feature.CEL_ERRORS_SKIP_CALLS):
            yield extended_lists.REVISED_COSTS
    if compatibility.has(Feature.CEL_INCLUDES):
        yield lists.INCLUDES
    if compatibility.has(Feature.CEL_IS_MASK):
        yield cidr.IS_MASK
