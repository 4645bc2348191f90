# Release builds: `goreleaser release --clean`, or --snapshot to try it.
version: 2
project_name: lockcheck

before:
  hooks:
    - make man
    - make linux VERSION={{ .Version }}

builds:
  - id: lockcheck
    main: ./cmd/lockcheck
    binary: lockcheck
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w -X main.version={{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}" # the same bytes each time
    goos: [linux, darwin]
    goarch: [amd64, arm64]
  # The client of the backend kubernetes. lockcheck looks for it beside itself.
  - id: kubernetes
    dir: clients/kubernetes
    binary: lockcheck-kubernetes
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w"]
    mod_timestamp: "{{ .CommitTimestamp }}"
    goos: [linux, darwin]
    goarch: [amd64, arm64]

archives:
  - formats: [tar.gz]
    files:
      - LICENSE
      - {src: internal/hooks/jvm/asm.txt, dst: LICENSE-ASM}
      - README.md
      - CHANGELOG.md
      - docs
      - {src: bin/lockcheck-linux-*, dst: ., strip_parent: true} # for engines on another system or processor
      - {src: bin/man/*, dst: man, strip_parent: true}
      - {src: bin/completions/*, dst: completions, strip_parent: true}

dockers:
  - image_templates: ["ghcr.io/lockcheck/lockcheck:{{ .Version }}", "ghcr.io/lockcheck/lockcheck:latest"]

# A cask for macOS and Linux. The release needs a token that may also write to homebrew-tap.
homebrew_casks:
  - repository: {owner: lockcheck, name: homebrew-tap}
    description: Tests distributed locks under faults
    homepage: https://github.com/lockcheck/lockcheck
    # By name, because GoReleaser expands patterns only from 2.14 on, and Homebrew rejects them.
    manpages:
      - man/lockcheck-bench.1
      - man/lockcheck-check.1
      - man/lockcheck-cleanup.1
      - man/lockcheck-completion-bash.1
      - man/lockcheck-completion-fish.1
      - man/lockcheck-completion-powershell.1
      - man/lockcheck-completion-zsh.1
      - man/lockcheck-completion.1
      - man/lockcheck-doctor.1
      - man/lockcheck-explain.1
      - man/lockcheck-faults.1
      - man/lockcheck-hunt.1
      - man/lockcheck-init.1
      - man/lockcheck-list.1
      - man/lockcheck-matrix.1
      - man/lockcheck-mutants.1
      - man/lockcheck-open.1
      - man/lockcheck-plot.1
      - man/lockcheck-program.1
      - man/lockcheck-protocol-check.1
      - man/lockcheck-replay.1
      - man/lockcheck-reproduce.1
      - man/lockcheck-run.1
      - man/lockcheck-schema.1
      - man/lockcheck-serve.1
      - man/lockcheck-shrink.1
      - man/lockcheck-sweep.1
      - man/lockcheck-verify.1
      - man/lockcheck-version.1
      - man/lockcheck-watch.1
      - man/lockcheck.1
    completions:
      bash: completions/lockcheck.bash
      zsh: completions/_lockcheck
      fish: completions/lockcheck.fish
    caveats: |
      The program is not signed by Apple. If macOS refuses to start it, allow it in
      System Settings > Privacy & Security.

checksum:
  name_template: checksums.txt

changelog:
  disable: true # CHANGELOG.md is written by hand
