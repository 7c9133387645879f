"""Which branches of a user's code a run takes, and which lines no run has reached."""
