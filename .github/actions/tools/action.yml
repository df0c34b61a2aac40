name: tools
description: Puts GCC, CMake and Node.js on the PATH of a job that runs in a Debian container.

runs:
  using: composite
  steps:
    - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates
      shell: bash
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - run: scripts/install-tools /opt/tools && echo /opt/tools/bin >>"$GITHUB_PATH"
      shell: bash
