"""Field paths and sets of them, in the FieldsV1 format."""
