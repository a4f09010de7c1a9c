"""Descriptions of Kubernetes' built-in kinds, such as Pod, and of their fields.

They are loaded from data files. JSON decoding, protobuf encoding and OpenAPI schemas are all derived from them.
"""
