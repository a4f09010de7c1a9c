"""Python code generation for expressions that are evaluated often.

Generated code handles only the successful path. If a value is missing or has the wrong type, or an operation fails, it
raises `Fallback` and the interpreter evaluates the expression from the start. Both give the same value and cost.
"""
