"""The operations that are specific to macOS."""

from crdkit.system.unix import Unix


class MacOS(Unix):
    """macOS. It does not enforce limits on memory, and its system libraries do not survive a fork."""

    max_rss_unit = 1
