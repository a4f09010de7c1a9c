"""The protobuf encoding of built-in kinds."""
