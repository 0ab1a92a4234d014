name: soak

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Each night begins at a new random seed. The log names every seed, and `make simulate SEED=N` replays one.
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: golang:1.27-trixie
      options: --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make soak SOAKTIME=4h
