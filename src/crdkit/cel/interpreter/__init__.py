"""The interpreter: plans a checked expression as nested closures, resolving names and folding constants once.

Evaluation tracks the actual cost exactly as cel-go does, including the cost of steps that fail.
"""
