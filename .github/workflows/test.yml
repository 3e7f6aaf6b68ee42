# The everyday suite. The full CI, which needs root and Debian, is .ci/run.
name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Ubuntu's compiler and CMake are too old.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: |
          sudo ln -s "$(.dev/toolchain)" /toolchain
          echo /toolchain/bin >>"$GITHUB_PATH"
      - run: ./dev test
