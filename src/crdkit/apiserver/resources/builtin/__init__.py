"""The code that all built-in kinds share: request decoding, the base strategy class and validation helpers.

`strategies` lists the module that holds each kind's own defaults and validation.
"""
