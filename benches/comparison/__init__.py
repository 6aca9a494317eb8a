"""The parts of `benches/compare`. `main` lists the jobs."""
