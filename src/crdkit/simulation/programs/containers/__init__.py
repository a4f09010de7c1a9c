"""The containers that run programs: their states, processes, probes, hooks, commands and output."""
