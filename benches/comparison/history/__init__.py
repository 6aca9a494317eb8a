"""A company with a long history: returning clients, search and sizing. Start at `jobs`."""
