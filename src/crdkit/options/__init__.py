"""The options of a server. `declarations` lists them, and every way of starting a server follows from that list."""
