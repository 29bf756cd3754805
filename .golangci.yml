version: "2"

run:
  build-tags: [integration, faults]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gofmt]

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - gocheckcompilerdirectives
    - gochecknoinits
    - govet
    - ineffassign
    - lll
    - nolintlint
    - revive
    - staticcheck
    - unused
  settings:
    depguard:
      rules:
        product:
          files: ["${base-path}/cmd/**", "${base-path}/internal/**"]
          deny:
            - pkg: github.com/brolga-io/brolga/test
              desc: move the helper to a package under internal/ whose name ends in "test"
    errcheck:
      exclude-functions:
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
    lll:
      line-length: 140
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments: [disable-stuttering-check]
        - name: package-comments
        - name: file-length-limit
          arguments: [{ max: 600, skipComments: true, skipBlankLines: true }]
    staticcheck:
      checks:
        - all
        - -QF* # refactoring suggestions
        - -ST1000 # package and doc comments: revive checks them
        - -ST1020
        - -ST1021
        - -ST1022
        - -ST1003 # generated and hand-written code use Kafka's spelling, as in GroupId
        - -ST1005 # many error messages match Kafka's, including capitalization and punctuation
  exclusions:
    presets: [std-error-handling]
    rules:
      - linters: [errcheck]
        path: _test\.go$|^test/|^bench/
      - linters: [lll]
        source: '`(json|doc):"' # a struct tag cannot be wrapped
