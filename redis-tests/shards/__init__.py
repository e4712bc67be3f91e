"""Cluster clients while a deployment of shards changes."""
