name: Run a check as root
description: The tests install packages, and use namespaces and the packet filter, so they need root.

inputs:
  run:
    description: The command.
    required: true
  artifact:
    description: The name under which the folder dist is kept.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      with:
        go-version-file: go.mod
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - shell: bash
      env:
        COMMAND: ${{ inputs.run }}
      run: |
        sudo git config --system --add safe.directory "$PWD"
        sudo env PATH="$PATH" GOCACHE="$(go env GOCACHE)" GOMODCACHE="$(go env GOMODCACHE)" bash -c "$COMMAND"
    - if: always()
      shell: bash
      run: sudo chown -R "$USER" . "$(go env GOCACHE)" "$(go env GOMODCACHE)"
    - if: always()
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: dist
        retention-days: 14
