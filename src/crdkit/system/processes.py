"""The ways in which psutil fails to inspect one process."""

from typing import Final

import psutil

INSPECTION_ERRORS: Final = (psutil.Error, OSError, RuntimeError)
"""The process has ended, or is not ours to inspect.

On macOS, psutil passes on most errors of proc_pidinfo as `OSError`, and raises `RuntimeError` if that sets no errno.
See https://github.com/giampaolo/psutil/issues/2116.
"""
