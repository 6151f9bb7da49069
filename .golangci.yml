version: "2"
linters:
  default: none
  enable:
    - errcheck
    - errorlint
    - exhaustive
    - govet
    - ineffassign
    - misspell
    - nakedret
    - revive
    - staticcheck
    - unconvert
    - unused
  settings:
    exhaustive:
      default-signifies-exhaustive: true
      ignore-types: ^(reflect\.Kind|.*/event\.Kind)$ # open sets: a switch names what it cares for
    revive:
      rules:
        - name: package-comments
        - name: receiver-naming
        - name: error-naming
    staticcheck:
      # Names and the form of comments are for readers to judge; QF are matters of taste.
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022]
    errcheck:
      exclude-functions:
        - fmt.Fprintf
        - fmt.Fprintln
        - fmt.Fprint
        - github.com/brokersim/brokersim/internal/base/clock.Sleep # a loop may ask its context by itself
  exclusions:
    rules:
      # What is being given up has nothing left to say.
      - linters: [errcheck]
        text: Error return value of `.*(Close|Cancel|Set(Read|Write)?Deadline|SetLinger|setReadDeadline|setWriteDeadline)` is not checked
      # The engine's packages have a comma after their name, and internal/dev/repotest checks that form.
      - linters: [revive]
        text: package comment should be of the form
        source: '^// Package \w+, which tests need not import,'
      - path: _test\.go
        linters: [errcheck, errorlint]
formatters:
  enable: [gofmt]
