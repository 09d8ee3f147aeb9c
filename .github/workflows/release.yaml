name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read
jobs:
  test: # includes make test and govulncheck
    uses: ./.github/workflows/test.yaml
    with:
      targets: test-rest test-race-extra STRONGROOM_RACE=all
  release:
    needs: test
    runs-on: ubuntu-24.04
    container: golang:1.27-bookworm # the images take busybox and the CA certificates from Debian
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      id-token: write # cosign signs as this workflow
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Set up tools
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -q
          apt-get install -qy --no-install-recommends gh gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
        with:
          cosign-release: v3.0.4
      - run: make release SYSTEMS=linux,darwin
      - name: Push and sign the images and charts
        shell: bash
        run: |
          cosign login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          go run ./build/publish -version "$(build/version)" -registry "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" | tee dist/digests.txt
          build/sign dist
        env:
          TOKEN: ${{ github.token }}
      - run: make publish
        env:
          GH_TOKEN: ${{ github.token }}
