"""The fixtures of a server with a simulated cluster."""

from tests.support.simulation.cluster import (
    cluster,
    simulating_server,
)

__all__ = ["cluster", "simulating_server"]
