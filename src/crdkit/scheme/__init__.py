"""Built-in kinds and types as data, and the JSON decoders, protobuf codecs and OpenAPI schemas derived from them."""
