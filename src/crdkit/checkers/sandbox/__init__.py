"""Starts the programs that checkers need, and limits what they can reach. No other module of a checker does."""
