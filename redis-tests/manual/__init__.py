"""Runs the code that the manual shows."""
