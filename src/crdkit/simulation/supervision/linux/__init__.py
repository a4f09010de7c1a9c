"""The code that needs Linux. Only helper processes import it, and crdkit reaches those through `Runtime`."""
