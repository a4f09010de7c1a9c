"""The network between programs: the Node that links their pods, cluster DNS and the addresses of Services."""
