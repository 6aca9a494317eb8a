name: Prepare
description: Installs Rust, and on Linux lets the tests make namespaces
inputs:
  targets:
    description: Further targets for rustup, separated by commas
    default: ""
runs:
  using: composite
  steps:
    - shell: bash
      env:
        TARGETS: ${{ inputs.targets }}
      run: |
        version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
        rustup toolchain install "$version" --profile minimal --component clippy,rustfmt ${TARGETS:+--target "$TARGETS"}
        rustup default "$version"
    - if: runner.os == 'Linux'
      shell: bash
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
