"""The generic registry: API verbs for any kind. Start reading at `pipeline`; per-kind code is in `crdkit.resources`."""
