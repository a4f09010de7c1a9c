"""How the attempts of a probe add up to its results."""

import asyncio

import pytest

from crdkit.simulation.programs.containers.actions import Failure
from crdkit.simulation.programs.containers.probes import Prober


async def run(attempts: str, *, is_eager: bool = False, **fields: float) -> tuple[str, int]:
    """Return the result after each attempt, as + or -, or a dot for none, and the number of reported failures."""
    probe = {"periodSeconds": 0, "successThreshold": 1, "failureThreshold": 3} | fields
    results: list[str] = []
    reported: list[Failure] = []
    is_done = asyncio.Event()

    async def attempt() -> Failure | None:
        if len(results) == len(attempts):
            is_done.set()
            await asyncio.Event().wait()
        results.append(".")
        return None if attempts[len(results) - 1] == "+" else Failure("no")

    async def collect() -> None:
        async for passes in Prober(probe, attempt, reported.append).results(is_eager=is_eager):
            results[-1] = "+" if passes else "-"
            if is_eager:
                is_done.set()

    task = asyncio.create_task(collect())
    await is_done.wait()
    task.cancel()
    return "".join(results), len(reported)


@pytest.mark.parametrize(("attempts", "results"), [("----", "..--"), ("--+--+", "..+..+"), ("+---+", "+..-+")])
async def test_failures_count_only_in_a_row(attempts: str, results: str) -> None:
    assert await run(attempts) == (results, attempts.count("-"))


async def test_successes_count_only_in_a_row() -> None:
    assert await run("+-++", successThreshold=2) == ("...+", 1)


async def test_early_failures_do_not_count() -> None:
    assert await run("--+", is_eager=True, periodSeconds=600, failureThreshold=1) == ("..+", 0)


async def test_failure_of_an_eager_probe_counts_once_it_is_due() -> None:
    assert await run("---", is_eager=True) == ("..-", 3)


async def test_initial_delay_can_be_skipped() -> None:
    async def attempt() -> None:
        pytest.fail("no attempt is due")

    skip = asyncio.Event()
    waiting = asyncio.create_task(Prober({"initialDelaySeconds": 600}, attempt, print).wait_for_initial_delay(skip))
    await asyncio.sleep(0.01)
    assert not waiting.done()
    skip.set()
    await waiting
