name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      targets:
        description: The make targets for the job on Debian
        type: string
        default: test-rest
permissions:
  contents: read
jobs:
  # As a contributor runs it: without root, and not on Debian.
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build earlier releases
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
      - run: make test
      - run: make vulncheck

  # The rest of make test-all: linters, the race detector and the integration tests.
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    container:
      image: golang:1.27-bookworm
      # Tests start Kubernetes nodes, create network namespaces, and mount loop devices.
      options: --privileged --cgroupns=host --init
      volumes:
        - /dev:/dev
        - /var/cache/strongroom-kubetest # containerd cannot use the container's overlay file system
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: xargs make --keep-going <<<"$TARGETS"
        shell: bash
        env:
          TARGETS: ${{ inputs.targets || 'test-rest' }}
