"""Patterns that coordinate several connections, with each connection at each node."""
