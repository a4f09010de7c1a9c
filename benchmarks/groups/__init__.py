"""The groups of rows. Each module has a function ``measure``, which records its rows in a `Bench`."""
