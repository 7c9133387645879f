"""The course: its official rubrics, lessons that play on the simulator, and stories of runs."""
