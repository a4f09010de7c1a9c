"""The CEL parser: from source to a syntax tree, with cel-go's syntax errors."""
