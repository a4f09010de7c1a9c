"""The simulation as a part of a server."""

import pytest

from crdkit.apiserver.webhooks.client_config import Service
from crdkit.options.values import DEFAULT_OPTIONS
from crdkit.simulation.components import SimulatedComponents


async def test_a_service_does_not_count_as_simulated_while_the_programs_are_stopped() -> None:
    service = Service("default", "kites", 443)
    assert await SimulatedComponents(DEFAULT_OPTIONS).resolve(service) is None
    with pytest.raises(LookupError, match='no endpoints available for service "kites"'):
        await SimulatedComponents(DEFAULT_OPTIONS | {"exec": {"kites:*": "sh"}}).resolve(service)
