"""The surroundings of the programs in one pod: network, volumes, mounts and variables."""
