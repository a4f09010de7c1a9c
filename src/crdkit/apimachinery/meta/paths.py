"""Field paths in Kubernetes notation, such as ``spec.ports[0].labels[app]``."""

from __future__ import annotations

from typing import Final


class FieldPath:
    """The location of a field in an object, such as ``spec.ports[0]``, for use in validation errors.

    Build one with ``(ROOT / "spec" / "ports").index(0)``. Each step only links to its parent, so no string is
    assembled unless an error needs it.
    """

    __slots__ = ("parent", "part")

    def __init__(self, parent: FieldPath | None = None, part: str = "") -> None:
        self.parent = parent
        self.part = part

    def __truediv__(self, name: str) -> FieldPath:
        return FieldPath(self, "." + name)

    def index(self, position: int) -> FieldPath:
        """Return this path with a list index appended, as in ``spec.ports[0]``."""
        return FieldPath(self, f"[{position}]")

    def key(self, key: str) -> FieldPath:
        """Return this path with a map key appended, as in ``metadata.labels[app]``."""
        return FieldPath(self, f"[{key}]")

    def __str__(self) -> str:
        parts: list[str] = []
        path: FieldPath | None = self
        while path is not None:
            parts.append(path.part)
            path = path.parent
        parts.reverse()
        return "".join(parts).removeprefix(".")

    def __repr__(self) -> str:
        return f"FieldPath({str(self)!r})"


ROOT: Final = FieldPath()
SPEC: Final = ROOT / "spec"
STATUS: Final = ROOT / "status"
