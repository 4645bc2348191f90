name: lockcheck
description: Find out whether a distributed lock keeps its promises
branding:
  icon: lock
  color: green

inputs:
  scenarios:
    description: Names or files of scenarios, separated by spaces or lines; use ci to gate a change. The default only demonstrates a failure that every lock with a lease has
    default: no-fault gc-pause
  backend:
    description: Lock system whose servers to start; empty for the library's own, or else redis
    default: ""
  library:
    description: Published library to install and test in place of a client, as NAME or NAME@VERSION; see `lockcheck list libraries`
    default: ""
  client:
    description: Client program, as a command line or a JSON array of arguments; empty for the backend's own
    default: ""
  program:
    description: Compose file or lockcheck.yaml of a whole program to test, or its folder; scenarios, backend, library and client are then ignored
    default: ""
  tests:
    description: Shell command that runs that program's own tests against BASE_URL; lockcheck races the requests that they send
    default: ""
  only:
    description: Routes of those requests to test, such as POST /orders, one in each line; empty for all
    default: ""
  skip:
    description: Routes to leave out, one in each line
    default: ""
  shard:
    description: This job's part of a service's routes or of a lock's stories, such as 2/4; each job of the matrix needs its own artifact
    default: ""
  request:
    description: Requests to that program, such as POST /orders; each begins a line, and its headers and body may follow. Lines with three number signs also separate them
    default: ""
  header:
    description: Headers of all those requests, one in each line
    default: ""
  gate:
    description: Properties whose violation counts, separated by commas; empty for all that are not excused
    default: ""
  args:
    description: Further arguments of `lockcheck run` or `lockcheck program`, separated by spaces or lines; quotes around an argument keep its spaces
    default: ""
  install-servers:
    description: Install the servers that are missing; MariaDB and ZooKeeper only if the other inputs or their files name them, or the library needs them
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
        LIBRARY: ${{ inputs.library }}
        LOCKCHECK: ${{ github.action_path }}/bin/lockcheck
        INSTALL: ${{ github.action_path }}/scripts/install-servers
      run: | # only if the inputs or their files name them: MariaDB replaces a hosted runner's MySQL
        read -rd '' -a words <<<"${INPUTS//[\"\']/}" || true
        text=$INPUTS
        for name in {lockcheck,compose,docker-compose}.{yaml,yml}; do # lockcheck reads the first of these in a folder
          if [ -d "$PROGRAM" ] && [ -f "$PROGRAM/$name" ]; then PROGRAM+=/$name; fi
        done
        for file in "${words[@]}" "$PROGRAM"; do
          [ -f "$file" ] || continue
          if grep -qE '^(services|include|compose):' -- "$file"; then exit 0; fi # a compose file brings its own servers
          text+=$(cat -- "$file")
        done
        if [ -n "$LIBRARY" ]; then # its line in the list names its backends
          text+=$("$LOCKCHECK" list libraries | NAME=${LIBRARY%@*} awk '{ sub(/@.*/, "", $1) } $1 == tolower(ENVIRON["NAME"])')
        fi
        servers=()
        for server in mariadb zookeeper; do
          if [[ $text == *$server* || " ${words[*]} " =~ [\ =,]all[\ ,] ]]; then servers+=("$server"); fi
        done
        if [[ $text =~ (backend|data)[\ =:\"\']+mysql ]]; then servers+=(mysql); fi
        "$INSTALL" "${servers[@]}"
    - name: Run
      shell: bash
      env: # as variables, so that no input is ever part of the script
        SCENARIOS: ${{ inputs.scenarios }}
        BACKEND: ${{ inputs.backend }}
        LIBRARY: ${{ inputs.library }}
        CLIENT: ${{ inputs.client }}
        PROGRAM: ${{ inputs.program }}
        TESTS: ${{ inputs.tests }}
        ONLY: ${{ inputs.only }}
        SKIP: ${{ inputs.skip }}
        SHARD: ${{ inputs.shard }}
        REQUESTS: ${{ inputs.request }}
        HEADERS: ${{ inputs.header }}
        GATE: ${{ inputs.gate }}
        ARGS: ${{ inputs.args }}
        LOCKCHECK: ${{ github.action_path }}/bin/lockcheck
      run: |
        read -rd '' -a scenarios <<<"$SCENARIOS" || true # to the end, which it calls a failure

        # Quotes count only around a whole argument or value, so that a regular expression needs no escapes.
        args=() rest="$ARGS "
        quoted="^[[:space:]]*([[:alnum:]_=-]*=)?('([^']*)'|\"(([^\"\\]|\\\\.)*)\")[[:space:]]"
        bare='^[[:space:]]*([^[:space:]]+)'
        while [[ $rest =~ $quoted || $rest =~ $bare ]]; do
          double=${BASH_REMATCH[4]//\\\"/\"}
          args+=("${BASH_REMATCH[1]}${BASH_REMATCH[3]}$double")
          rest=${rest:${#BASH_REMATCH[0]}}
        done

        method='^[[:space:]]*(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|GRAPHQL|get|post|put|patch|delete) +(/|http|[{$])'
        header_or_body='^([][{}"<?&[:space:]]|--|[[:alnum:]_-]+:|[^ ]+=[^ ]*$|(query|mutation|fragment)[ ({]|$)'
        closed="^([^'\"\\]|\\\\.|'[^']*'|[$]'([^'\\]|\\\\.)*'|\"([^\"\\]|\\\\.)*\")*( #.*)?$"
        continues() { # does $line belong to $request?
          if [[ $'\n'$REQUESTS == *$'\n###'* ]]; then
            [[ $line != '###'* ]]
          elif [[ $request =~ $method ]]; then
            [[ $line =~ $header_or_body && ! $line =~ $method ]]
          else
            [[ ! $request =~ $closed || $request == *'|' || $request == *'&&' ]]
          fi
        }
        add() { # FLAG TEXT
          read -rd '' text <<<"$2" || true # without the white space around it
          [ -z "$text" ] || args+=("$1" "$text")
        }

        [ -z "$GATE" ] || args+=(--gate "$GATE")
        if [ -n "$PROGRAM" ]; then
          command=(program "$PROGRAM")
          request=
          while IFS= read -r line; do
            if continues; then
              request+=$'\n'$line
            else
              add --request "$request"
              request=${line##'###'*}
            fi
          done <<<"${REQUESTS//$'\r'/}"
          add --request "$request"
          while read -r line; do add --header "$line"; done <<<"$HEADERS"
          while read -r line; do add --only "$line"; done <<<"${ONLY//$'\r'/}"
          while read -r line; do add --skip "$line"; done <<<"${SKIP//$'\r'/}"
          add --tests "$TESTS"
          unset TESTS ONLY SKIP # test runners read variables with such names
        else
          command=(run "${scenarios[@]}")
          if [ "$SCENARIOS" = "no-fault gc-pause" ]; then
            echo "::notice title=lockcheck::The default scenarios only demonstrate lockcheck: in gc-pause, even a correct lock lets a paused holder write. To gate a change, set scenarios: ci"
          fi
          [ -n "$BACKEND$LIBRARY" ] || BACKEND=redis
          [ -z "$BACKEND" ] || command+=(--backend "$BACKEND")
          add --library "$LIBRARY"
          [ -z "$CLIENT" ] || args+=(--client "$CLIENT")
        fi
        add --shard "$SHARD"
        unset SHARD
        mkdir -p lockcheck-runs
        # With exec, because GitHub signals only this shell when it cancels the job.
        exec "$LOCKCHECK" "${command[@]}" --out lockcheck-runs --junit lockcheck-runs/junit.xml "${args[@]}"
    - name: Keep the runs
      if: always() && inputs.artifact != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: lockcheck-runs
        if-no-files-found: ignore
