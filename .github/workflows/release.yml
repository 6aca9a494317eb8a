name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/tests.yml

  linux:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
        with:
          targets: x86_64-unknown-linux-musl,aarch64-unknown-linux-musl
      - run: assets/packaging/release "$GITHUB_REF_NAME"
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/nightly packages
      - uses: actions/upload-artifact@v7
        with:
          name: linux
          path: target/release-files/*

  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
      # This leaves out only MongoDB, which is for servers, and they run on Linux.
      # assets/packaging/sbom has the same options.
      - run: cargo build --locked --profile dist -p rustchat --no-default-features
      - run: target/dist/rustchat --version
      - run: assets/packaging/archive target/dist/rustchat aarch64-macos-client
      - uses: actions/upload-artifact@v7
        with:
          name: macos
          path: target/packages/*

  draft:
    needs: [tests, linux, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: sha256sum rustchat-*-macos-client.tar.gz >>SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." rustchat* SHA256SUMS
