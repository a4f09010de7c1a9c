"""The schema-aware operations behind server-side apply: validate, compare and merge objects, and remove fields."""
