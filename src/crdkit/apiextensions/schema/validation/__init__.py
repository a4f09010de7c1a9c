"""Validation of values against the OpenAPI keywords of a schema. `validator.Validator` is the entry point."""
