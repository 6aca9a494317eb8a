name: Prepare
description: Installs Rust, Python, Node.js and Go, and on Linux lets the tests make namespaces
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
    - uses: actions/setup-python@v7
      with:
        python-version: "3.15"
    - uses: actions/setup-node@v7
      with:
        node-version-file: tests/web/package.json
    - uses: actions/setup-go@v6
      with:
        go-version-file: benches/peers/go.mod
        cache: false
    - if: runner.os == 'Linux'
      shell: bash
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
