"""A pytest plugin that makes SlipCover remove each probe at its first hit, which halves its overhead on Python 3.11.

SlipCover does not pass its option ``--immediate`` to the workers of pytest-xdist. Load this with ``-p``, so that it runs
before SlipCover's own plugin.
"""

from functools import partial

import slipcover

slipcover.Slipcover = partial(slipcover.Slipcover, immediate=True)
