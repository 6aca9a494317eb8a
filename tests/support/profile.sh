# shellcheck shell=bash
# Builds tests with the profile `full-test` in Cargo.toml. Unlike `--profile`, the variable reaches
# nextest and nested scripts, and keeps target/debug, so unoptimised dependencies are reused.
export CARGO_PROFILE_TEST_INHERITS=${CARGO_PROFILE_TEST_INHERITS:-full-test}
