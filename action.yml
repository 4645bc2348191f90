name: lockcheck
description: Find out whether a distributed lock keeps its promises
branding:
  icon: lock
  color: green

inputs:
  scenarios:
    description: Names or files of scenarios, separated by spaces or lines
    default: no-fault gc-pause
  backend:
    description: Lock system whose servers to start
    default: redis
  client:
    description: Client program, as a command line or a JSON array of arguments; empty for the backend's own
    default: ""
  program:
    description: Compose file or lockcheck.yaml of a whole program to test, or its folder; scenarios, backend and client are then ignored
    default: ""
  request:
    description: Requests to that program, one in each line, such as POST /orders
    default: ""
  gate:
    description: Properties whose violation counts, separated by commas; empty for all that are not excused
    default: ""
  args:
    description: Further arguments of `lockcheck run` or `lockcheck program`, separated by spaces or lines
    default: ""
  install-servers:
    description: Install the servers that are missing; MariaDB and ZooKeeper only if the other inputs or their files name them
    default: "true"
  artifact:
    description: Name of the artefact with the folders of the runs, another for each job of a matrix; empty for none
    default: lockcheck-runs

runs:
  using: composite
  steps:
    - name: Look for Go
      id: go
      shell: bash
      working-directory: ${{ runner.temp }} # outside of any module, which could ask for another Go
      run: | # only a Go that can fetch toolchains knows this variable
        [ -z "$(go env GOTOOLCHAIN 2>/dev/null)" ] || echo found=true >>"$GITHUB_OUTPUT"
    - uses: actions/setup-go@v7
      if: steps.go.outputs.found != 'true' # it changes the PATH of the job's later steps
      with:
        go-version-file: ${{ github.action_path }}/go.mod
        cache: false # it only looks into the workspace, where this go.sum is not
    - name: Build lockcheck
      shell: bash
      working-directory: ${{ github.action_path }}
      env:
        GOTOOLCHAIN: auto # an older Go fetches the one that go.mod names, for this step only
      run: make build
    - name: Install servers
      if: inputs.install-servers == 'true'
      shell: bash
      env:
        CI: "" # else what only our own tests need is installed too
        INPUTS: ${{ inputs.backend }} ${{ inputs.scenarios }} ${{ inputs.args }}
        PROGRAM: ${{ inputs.program }}
        INSTALL: ${{ github.action_path }}/scripts/install-servers
      run: | # only if the inputs or their files name them: MariaDB replaces a hosted runner's MySQL
        read -rd '' -a words <<<"$INPUTS" || true
        text=$INPUTS
        for file in "${words[@]}" "$PROGRAM" "${PROGRAM:+$PROGRAM/lockcheck.yaml}" "${PROGRAM:+$PROGRAM/lockcheck.yml}"; do
          [ -f "$file" ] || continue
          if grep -qE '^(services|compose):' -- "$file"; then exit 0; fi # a compose file brings its own servers
          text+=$(cat -- "$file")
        done
        servers=()
        for server in mariadb zookeeper; do
          if [[ $text == *$server* || " ${words[*]} " =~ [\ =,]all[\ ,] ]]; then servers+=("$server"); fi
        done
        "$INSTALL" "${servers[@]}"
    - name: Run
      shell: bash
      env: # as variables, so that no input is ever part of the script
        SCENARIOS: ${{ inputs.scenarios }}
        BACKEND: ${{ inputs.backend }}
        CLIENT: ${{ inputs.client }}
        PROGRAM: ${{ inputs.program }}
        REQUESTS: ${{ inputs.request }}
        GATE: ${{ inputs.gate }}
        ARGS: ${{ inputs.args }}
        LOCKCHECK: ${{ github.action_path }}/bin/lockcheck
      run: |
        read -rd '' -a scenarios <<<"$SCENARIOS" || true # to the end, which it calls a failure
        read -rd '' -a args <<<"$ARGS" || true
        [ -z "$GATE" ] || args+=(--gate "$GATE")
        if [ -n "$PROGRAM" ]; then
          command=(program "$PROGRAM")
          while read -r request; do
            [ -z "$request" ] || args+=(--request "$request")
          done <<<"${REQUESTS:-}"
        else
          command=(run "${scenarios[@]}" --backend "$BACKEND")
          [ -z "$CLIENT" ] || args+=(--client "$CLIENT")
        fi
        mkdir -p lockcheck-runs
        "$LOCKCHECK" "${command[@]}" --out lockcheck-runs --junit lockcheck-runs/junit.xml "${args[@]}"
    - name: Keep the runs
      if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: lockcheck-runs
        if-no-files-found: ignore
