name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  part:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        part: [advisories, builds, macos, semver, long, firefox, webkit, fuzz, seeds, soak, planted, install, packages]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/prepare
        with:
          targets: x86_64-unknown-linux-musl,aarch64-unknown-linux-musl,aarch64-apple-darwin
      # The packages, the soak test and two scenarios need root.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/nightly ${{ matrix.part }}
