"""The specs that crdkit does not pass, including some that are not conformance specs."""

from typing import Final

_EXPIRATION: Final = "Projected PodCertificate MaxExpirationSeconds validations should issue certificate with"
_FAIRNESS: Final = "API priority and fairness should ensure that requests"
_TITLES_BY_REASON: Final = {
    "It needs the image of the sample API server.": (
        "Aggregator Should be able to support the 1.17 Sample API Server using the current Aggregator",
        "OpenAPIV3 should contain OpenAPI V3 for Aggregated APIServer",
    ),
    "It needs the files that the nautilus image serves.": (
        "Kubectl client Update Demo should create and stop a replication controller",
        "Kubectl client Update Demo should scale a replication controller",
    ),
    "It keeps a file in a hostPath volume, which is an empty directory for each pod.": (
        "Job should allow to use a pod failure policy to ignore failure matching on DisruptionTarget condition",
    ),
    "A podCertificate projection is not simulated.": (
        f"{_EXPIRATION} default life time (24h) when MaxExpirationSeconds is not set",
        f"{_EXPIRATION} specified duration (1h) when MaxExpirationSeconds is set",
        "Projected PodCertificate should allow server and client pods to establish an mTLS connection",
        "Projected PodCertificate should honor UserAnnotations for SPIFFE URI path",
    ),
    "A program's standard input is not simulated.": (
        "WebSocket streaming should attach over the WebSocket v5.channel.k8s.io subprotocol",
    ),
    "API Priority and Fairness is not enforced.": (
        f"{_FAIRNESS} can be classified by adding FlowSchema and PriorityLevelConfiguration",
    ),
    "The suite always skips it.": (
        f"{_FAIRNESS} can't be drowned out (fairness)",
        f"{_FAIRNESS} can't be drowned out (priority)",
    ),
    "It expects the names of kube-apiserver's own health checks.": ("health handlers should contain necessary checks",),
}
KNOWN_FAILURES: Final = {title: reason for reason, titles in _TITLES_BY_REASON.items() for title in titles}
"""The reason for each failure, by the spec's name without its labels."""
