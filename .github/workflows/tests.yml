name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read

jobs:
  part:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [lints, quick, units, simulation, scenarios, mongodb, page, hosts]
    env:
      RUSTCHAT_TEST_BUILD_RELEASES: 1
    steps:
      - uses: actions/checkout@v7
        with:
          # Earlier releases are built from the history.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - uses: actions/cache@v5
        with:
          key: ${{ matrix.part }}-${{ hashFiles('Cargo.*', 'tests/releases', 'tests/support/provide') }}
          path: |
            ~/.cargo/registry
            target/debug
            target/released
            target/tools
      - if: matrix.part == 'hosts'
        run: |
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" tests/all hosts
          sudo chown -R "$USER" target ~/.cargo
      - if: matrix.part != 'hosts'
        run: ${{ matrix.part == 'quick' && 'cargo test' || format('tests/all {0}', matrix.part) }}
