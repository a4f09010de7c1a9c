"""Runs programs of this machine in place of containers, for ``--exec``. It is imported only if there are any."""
