"""Clients that ask the nodes as their Sentinels, and real Sentinels."""
