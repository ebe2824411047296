# Signal, not noise: what is on finds bugs or keeps the code readable; what asks
# for a suppression more often than for a fix is off. Import rules are tested by
# test/deps_test.go.
version: "2"

run:
  # Files behind these tags are linted too.
  build-tags: [system, docker, slow, bulk]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - errcheck
    - errorlint
    - forbidigo
    - gocritic
    - gosec
    - govet
    - ineffassign
    - lll
    - makezero
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - revive
    - rowserrcheck
    - sloglint
    - sqlclosecheck
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    errcheck:
      check-type-assertions: false
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # Closing what was only read from, or what is being given up, has no outcome. Files do: writes can fail late.
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*os.Root).Close
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for what you wait for, with a channel, a timer and the context, or the tests' polling helper
        - pattern: ^context\.(Background|TODO)$
          msg: take the caller's context; only main and tests begin one
        - pattern: ^print(ln)?$
          msg: left over from debugging
    gocritic:
      disabled-checks:
        - ifElseChain # a matter of taste
        - singleCaseSwitch # a matter of taste
        - appendAssign # appending to a copy that was cut to its length is what is meant
    gosec:
      excludes:
        - G104 # errcheck does this
        - G115 # conversions: too many that cannot overflow
        - G204 # subprocesses: the programs run here are ours and git
        - G301 # modes of directories and files: those that hold secrets are tested,
        - G302 # others may be read by everybody
        - G306
        - G304 # files named by a variable: that is what a server with a configuration does
        - G602 # slice bounds: wrong more often than right
        - G703 # the same, by taint
    govet:
      enable-all: true
      disable:
        - fieldalignment # readable order beats bytes
        - shadow # err in an inner scope is idiomatic
    lll:
      line-length: 190
      tab-width: 1
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: atomic
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: datarace
        - name: defer
          arguments: [[loop, immediate-recover, return]]
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
        - name: identical-branches
        - name: increment-decrement
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-equal
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: useless-break
        - name: waitgroup-by-value
    sloglint:
      attr-only: false
      key-naming-case: snake
      static-msg: false
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: doc.go where there is something to say
        - -ST1003 # names: generated and wire names are as they are
        - -QF1001 # De Morgan's law: the other form is not always the readable one
        - -QF1002 # a switch without a tag lets a case ask for more than equality
        - -QF1008 # naming an embedded field says where a method comes from
  exclusions:
    generated: strict
    rules:
      # main begins contexts; so do tests, where t.Context is not at hand.
      - path: (_test\.go|^test/|^cmd/)
        text: context\.(Background|TODO)
        linters: [forbidigo]
      # Tables of cases have long lines; errors there are looked at by the test itself.
      - path: (_test\.go|^test/)
        linters: [lll, gosec, unparam, noctx, bodyclose, errorlint]
      - path: (_test\.go|^test/)
        text: ([Cc]lose|Shutdown|RemoveAll). is not checked
        linters: [errcheck]
      - path: (_test\.go|^test/)
        text: (exported|ST1005)
        linters: [revive, staticcheck]
      # Functions in a table have one signature, whether each needs all of it or not.
      - text: result \d+ .* is always nil
        linters: [unparam]
      # In a synctest bubble the clock is fake, and sleeping is how it moves.
      - path: (_synctest|^(api/admin/denials|reconciler/(leader/lead|node/drift)))_test\.go
        text: time\.Sleep
        linters: [forbidigo]

formatters:
  enable:
    - gofmt

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
