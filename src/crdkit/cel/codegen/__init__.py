"""Speeds up frequently evaluated CEL expressions by translating them to Python code.

The generated code gives the same value and cost as the CEL interpreter, but does not handle errors. On a missing
field, for example, it raises `Fallback`, and the interpreter evaluates the expression again from the start.
"""
