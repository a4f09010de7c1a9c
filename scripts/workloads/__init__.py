"""Records scenarios on the real controllers and scheduler, and replays them on the simulation."""
