name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # Debian 12 with micromamba. The tests make network namespaces and mount a small tmpfs, and
      # the processes that they kill need an init to reap them.
      image: mambaorg/micromamba:2-debian12-slim
      options: --user root --privileged --init
    steps:
      - name: Install git
        run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install the compiler
        run: |
          git config --system safe.directory "$GITHUB_WORKSPACE"
          scripts/install-toolchain
      - run: .ci/run
