"""Static analysis: name and overload resolution, type checking, literal validation and cost estimation."""
