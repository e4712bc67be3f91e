"""Real applications, on one node, on a follower and while leaders are killed."""
