version: "2"
run:
  timeout: 2h # in CI it waits for idle processors
  build-tags: [netgo, osusergo, grpcnotrace, engines, powercut]
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - errcheck
    - errorlint
    - govet
    - ineffassign
    - nilerr
    - noctx
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprintf
        - fmt.Fprintln
        - fmt.Fprint
        - (io.Closer).Close
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
    govet:
      disable: [cgocall] # see VET in the Makefile
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1005", "-ST1020", "-ST1021", "-ST1022", "-QF1001", "-QF1003", "-QF1008"]
  exclusions:
    generated: strict
    presets: [std-error-handling]
    rules:
      # Tests compare numbers of the protocol as they stand in it.
      - path: _test\.go
        linters: [noctx, errcheck, bodyclose, usestdlibvars, errorlint]
formatters:
  enable: [gofmt]
