"""What the server keeps: its database, and the library of scenarios."""
