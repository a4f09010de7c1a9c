"""The operations that differ between operating systems. `SYSTEM` has those of the one that crdkit runs on."""

import sys

from crdkit.system.base import System

SYSTEM: System
if sys.platform == "linux":
    from crdkit.system.linux import Linux

    SYSTEM = Linux()
elif sys.platform == "darwin":
    from crdkit.system.macos import MacOS

    SYSTEM = MacOS()
elif sys.platform == "win32":
    from crdkit.system.windows import Windows

    SYSTEM = Windows()
else:
    from crdkit.system.unix import Unix

    SYSTEM = Unix()
