"""A mutation fuzzer for the API server, seeded with the recorded conversations."""
