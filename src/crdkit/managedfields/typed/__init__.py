"""Operations on values that have a merge schema: validate, compare, merge, remove, and list their fields."""
