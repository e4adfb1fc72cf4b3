name: Prepare the runner
description: Frees disk space, and installs the Rust version of rust-toolchain.toml.

runs:
  using: composite
  steps:
    # GitHub guarantees only 14 GB.
    - run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL
      shell: bash
    - run: rustup toolchain install --no-self-update
      shell: bash
