"""Builds and runs students' programs in sandboxes, and measures how often they pass."""
