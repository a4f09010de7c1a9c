"""The CEL interpreter.

A step called planning first converts a type-checked expression into nested Python closures, looking up names and
computing constants once. Calling them evaluates the expression and counts its cost exactly as cel-go does.
"""
