"""CEL validation rules (``x-kubernetes-validations``, KEP-2876).

`checks` compiles them and limits their cost when a CRD is written. `rule_set` runs them on custom resources.
"""
