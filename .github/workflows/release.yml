# For a tag such as v0.8.0: builds the packages, the images and the chart, and attaches them to a
# draft release. docs/internals/contributing.md, Releasing.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04, chart: --chart}
          - {architecture: arm64, runner: ubuntu-24.04-arm, chart: ""}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      # Debian 12 with micromamba: a package fits the system that builds it. podman needs the rights.
      image: mambaorg/micromamba:2-debian12-slim
      options: --user root --privileged --init
    env:
      STORAGE_DRIVER: vfs # an overlay cannot lie on the container's own
      BUILDAH_ISOLATION: chroot
    steps:
      - name: Install git and podman
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git podman
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install the compiler
        run: |
          git config --system safe.directory "$GITHUB_WORKSPACE"
          scripts/install-toolchain --without-node
      - name: Install helm
        if: matrix.chart
        run: |
          micromamba create --yes --prefix /opt/helm --channel conda-forge kubernetes-helm=4
          echo /opt/helm/bin >>"$GITHUB_PATH"
      - run: scripts/package --image ${{ matrix.chart }} build/assets
      - name: Check the tag, and name the image's architecture
        working-directory: build/assets
        run: |
          image=kvorum-image-${GITHUB_REF_NAME#v}
          [ -f "$image.tar" ] || { echo "The source is not release $GITHUB_REF_NAME."; exit 1; }
          mv "$image.tar" "$image-${{ matrix.architecture }}.tar"
          rm SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.architecture }}
          path: build/assets/
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Attach the files to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum kvorum* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --title "kvorum ${GITHUB_REF_NAME#v}" --notes "" kvorum* SHA256SUMS
