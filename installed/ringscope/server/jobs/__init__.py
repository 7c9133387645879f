"""Work that outlives a request or runs in worker processes: tasks, gradings, failure searches."""
