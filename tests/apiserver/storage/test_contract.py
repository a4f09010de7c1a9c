"""The driver contract, run against the drivers that need no other program."""

from tests.support.storage.contract import *  # noqa: F403 (the tests themselves)
