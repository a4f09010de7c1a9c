"""The Common Expression Language as Kubernetes embeds it, with cel-go's results, costs and error messages.

Compiling and evaluating a validation rule::

    decl_type = schema_decl_type(schema, "selfType0")    # the name must differ from every variable name
    provider = DeclTypeProvider(decl_type)
    expression = environment(kube).compile("self.size() > 0", {"self": decl_type.type}, provider)
    expression.estimate(provider)                        # the minimum and maximum cost
    value, cost = expression.program().evaluate({"self": value_adapter(schema, kube)(json_value)})

The stages are `parser`, `checker` and `interpreter`. Functions are defined in `stdlib` (the language),
`extensions` (cel-go's) and `libraries` (Kubernetes'). See https://kubernetes.io/docs/reference/using-api/cel/.
"""
