name: Prepare the runner
description: Frees disk space, and installs the versions of Rust, Go and Python that the repository names.

runs:
  using: composite
  steps:
    # GitHub guarantees only 14 GB.
    - run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL
      shell: bash
    - run: rustup toolchain install --no-self-update
      shell: bash
    - uses: actions/setup-go@v7
      with:
        go-version-file: infra/helm/check/go.mod
        cache: false
    - uses: actions/setup-python@v7
      with:
        python-version-file: .python-version
