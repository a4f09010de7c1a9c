"""Takes an operator through a history, and records the trace. A run asks when a step may end, and decides nothing."""
