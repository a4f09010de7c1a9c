"""The simulation as a part of a server."""

import pytest

from crdkit.apiserver.webhooks.client_config import Service
from crdkit.simulation.components import SimulatedComponents
from crdkit.simulation.programs.options import Programs


async def test_a_service_does_not_count_as_simulated_while_the_programs_are_stopped() -> None:
    service = Service("default", "kites", 443)
    assert await SimulatedComponents().resolve(service) is None
    with pytest.raises(LookupError, match='no endpoints available for service "kites"'):
        await SimulatedComponents(programs=Programs([("kites:*", ["sh"])], [])).resolve(service)
