# Which linters run, and the import directions that ARCHITECTURE.md describes (depguard).
version: "2"
run:
  modules-download-mode: readonly
linters:
  default: none
  enable:
    - bidichk
    - containedctx
    - copyloopvar
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - funlen
    - gocheckcompilerdirectives
    - govet
    - ineffassign
    - misspell
    - modernize
    - nakedret
    - nilerr
    - nolintlint
    - predeclared
    - revive
    - sloglint
    - staticcheck
    - thelper
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - whitespace
  settings:
    depguard:
      rules:
        pure:
          # No time, randomness, goroutines, I/O or logging: what these packages compute must be the same on every replica and in every guest.
          list-mode: strict
          files:
            - "**/fsm/command/*.go"
            - "**/fsm/state/*.go"
            - "**/fsm/session/*.go"
            - "**/fsm/tree/*.go"
            - "**/fsm/batch/*.go"
            - "**/fsm/cursor/*.go"
            - "**/fsm/feed/*.go"
            - "**/fsm/annex/*.go"
            - "**/fsm/effects/*.go"
            - "**/sync/da/rangecoder/*.go"
            - "!$test"
          allow:
            - bytes
            - cmp
            - crypto/sha256
            - encoding/binary
            - encoding/hex
            - errors
            - fmt
            - hash
            - io
            - iter
            - maps
            - math
            - math/bits
            - slices
            - sort
            - strconv
            - strings
            - sync/atomic
            - sync
            - unsafe
            - github.com/holdfast-rollup/holdfast/fsm/batch
            - github.com/holdfast-rollup/holdfast/fsm/command
            - github.com/holdfast-rollup/holdfast/fsm/cursor
            - github.com/holdfast-rollup/holdfast/fsm/session
            - github.com/holdfast-rollup/holdfast/fsm/state
            - github.com/holdfast-rollup/holdfast/fsm/tree
        fsm:
          files: ["**/fsm/*.go", "!$test"]
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/cluster, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/sync, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/rpc, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/cmd, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: imports go downward}
            - {pkg: github.com/ethereum, desc: the replicated state knows nothing of L1's client}
            - {pkg: google.golang.org/grpc, desc: the replicated state serves nobody}
        cluster:
          files: ["**/cluster/**/*.go", "!$test"]
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/sync, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/rpc, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/cmd, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: imports go downward}
            - {pkg: github.com/ethereum, desc: only sync/layer1 and sync/anchoring speak to L1}
        cluster-parts:
          # The parts of a node meet only in package cluster. The compiler keeps them from importing that.
          list-mode: lax
          files: ["**/cluster/internal/*/*.go"]
          allow:
            - github.com/holdfast-rollup/holdfast/cluster/internal/peers
            - github.com/holdfast-rollup/holdfast/cluster/internal/task
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/cluster/internal, desc: declare the interface that you need and let Node wire it}
        cluster-base:
          list-mode: lax
          files:
            - "**/cluster/internal/logclock/*.go"
            - "**/cluster/internal/peers/*.go"
            - "**/cluster/internal/transport/*.go"
          allow:
            - github.com/holdfast-rollup/holdfast/cluster/internal/task
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/cluster/internal, desc: imports go downward}
        cluster-leaves:
          files:
            - "**/cluster/internal/task/*.go"
            - "**/cluster/storage/*.go"
            - "**/cluster/mtls/*.go"
            - "**/cluster/durable/*.go"
            - "**/cluster/ownership/*.go"
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/cluster/internal, desc: imports go downward}
        sync:
          files: ["**/sync/**/*.go", "!**/sync/layer1/*.go", "!**/sync/layer1/**/*.go", "!**/sync/anchoring/*.go", "!$test"]
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/rpc, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/cmd, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: imports go downward}
            - {pkg: github.com/ethereum, desc: only sync/layer1 and sync/anchoring speak to L1}
        layer1:
          files: ["**/sync/layer1/**/*.go", "**/sync/anchoring/*.go", "!$test"]
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/rpc, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/cmd, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: imports go downward}
        rpc:
          files: ["**/rpc/**/*.go", "!$test"]
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/cmd, desc: imports go downward}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: imports go downward}
            - {pkg: github.com/ethereum, desc: only sync/layer1 and sync/anchoring speak to L1}
        test-only:
          # Production code imports no test support. The allowed packages of jepsen/ ship with devnet, drill and bench.
          list-mode: lax
          files:
            - $all
            - "!$test"
            - "!**/jepsen/**"
            - "!**/fsm/state/internal/**"
            - "!**/sync/layer1/counterpart/**"
            - "!**/sync/zkvm/proof/specimen/**"
          allow:
            - github.com/holdfast-rollup/holdfast/jepsen/engine
            - github.com/holdfast-rollup/holdfast/jepsen/harness
            - github.com/holdfast-rollup/holdfast/jepsen/loopback
            - github.com/holdfast-rollup/holdfast/jepsen/models
            - github.com/holdfast-rollup/holdfast/jepsen/relay
            - github.com/holdfast-rollup/holdfast/jepsen/workload
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/fsm/state/internal/flow, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/jepsen, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/sync/internal/membucket, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/sync/layer1/counterpart, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/sync/layer1/quirk, desc: only for tests}
            - {pkg: github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen, desc: only for tests}
        jepsen:
          # The models are independent of what they check.
          files:
            - "**/jepsen/**/*.go"
            - "!**/jepsen/simulation/*.go"
            - "!**/jepsen/groups/*.go"
            - "!**/jepsen/engine/*_test.go"
            - "!**/jepsen/bench/*.go" # it measures, and checks nothing
          deny:
            - {pkg: github.com/holdfast-rollup/holdfast/fsm/state, desc: models and checkers are independent of the state-transition function}
        ledger:
          # The simulation's ledger takes no judgement from the product, so it imports neither fsm/cursor nor sync.
          list-mode: strict
          files: ["**/jepsen/simulation/internal/ledger/*.go"]
          allow:
            - $gostd
            - github.com/holdfast-rollup/holdfast/fsm/batch
            - github.com/holdfast-rollup/holdfast/fsm/command
            - github.com/holdfast-rollup/holdfast/jepsen/engine
            - github.com/holdfast-rollup/holdfast/jepsen/models
            - github.com/holdfast-rollup/holdfast/rpc/proto
            - google.golang.org/protobuf/proto
        command-groups:
          # The groups of commands meet only in package root.
          files: ["**/cmd/holdfast/**", "!**/cmd/holdfast/internal/root/*.go"]
          deny:
            - pkg: github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/
              desc: move what groups share to a package of cmd/holdfast/internal
        command-logic:
          # What commands call can be run and tested without a command line.
          files:
            - "**/cmd/holdfast/**"
            - "!**/cmd/holdfast/internal/cli/*.go"
            - "!**/cmd/holdfast/internal/cmd/**"
            - "!**/cmd/holdfast/internal/root/*.go"
          deny:
            - {pkg: github.com/spf13/cobra, desc: only commands use cobra}
            - {pkg: github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli$, desc: only commands use cobra}
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|Sleep|NewTimer|NewTicker|Tick|AfterFunc)$
          msg: the pure core reads no clock; time comes in as an argument
        - pattern: ^rand\..*$
          msg: the pure core uses no randomness
        - pattern: ^state\.(Apply|Replay|ReplayEach)$
          msg: these have the rules of version 1; use the state.Rules of the batch
    funlen:
      lines: 70
      statements: -1
      ignore-comments: true
    govet:
      enable: [shadow]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-declaration
    sloglint:
      no-mixed-args: true
      no-global: all
      static-msg: true
      key-naming-case: snake
  exclusions:
    generated: strict
    rules:
      # Where the clock and randomness are forbidden: the pure core and the machine. Everywhere else they are arguments by custom, not by rule.
      - path-except: ^fsm/
        linters: [forbidigo]
      - path: _test\.go
        linters: [funlen, forbidigo, containedctx]
formatters:
  enable: [gci, gofumpt]
  settings:
    gci:
      sections: [standard, default, prefix(github.com/holdfast-rollup/holdfast)]
  exclusions:
    generated: strict
