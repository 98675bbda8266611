# The linters that hold the style in CONTRIBUTING.md; what they cannot say is in
# tools/layering. `make lint` runs them at
# the version pinned in tools/go.mod, in every module of the repository.
version: "2"

run:
  relative-path-mode: cfg # this file's folder, in every module
  build-tags: [no_k8s] # go-zero without the client of Kubernetes, which takes minutes to compile

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - godot
    - gosec
    - govet
    - ineffassign
    - misspell
    - modernize
    - nolintlint
    - revive
    - staticcheck
    - unparam
    - unused
    - usetesting
  settings:
    depguard:
      # The import graph as a whole is held by tools/layering; these rules
      # say it where the import is written. The patterns match absolute paths, so they
      # begin at this folder: a clone below a folder named job or sdk must not match.
      rules:
        libraries:
          list-mode: lax
          files:
            - "${config-path}/sdk/**"
            - "${config-path}/tracing/**"
            - "${config-path}/registry/**"
            - "${config-path}/rpc/**"
            - "${config-path}/bggrpc/**"
            - "${config-path}/mq/**"
            - "${config-path}/job/**"
            - "${config-path}/control/**"
            - "!$test"
          deny:
            - pkg: github.com/bluegreen-go/bluegreen/devstack
              desc: test servers do not belong in a service
            - pkg: log$
              desc: use log/slog
            - pkg: testing$
              desc: it registers flags in the service's binary
        archived-yaml:
          list-mode: lax
          files:
            - "$all"
          deny:
            - pkg: gopkg.in/yaml.v3
              desc: it is archived; use go.yaml.in/yaml/v3
        no-dubbo:
          list-mode: lax
          files:
            - "${config-path}/sdk/**"
            - "${config-path}/tracing/**"
            - "${config-path}/registry/**"
            - "${config-path}/bggrpc/**"
            - "${config-path}/mq/**"
            - "${config-path}/job/**"
            - "${config-path}/control/**"
            - "!$test"
          deny:
            - pkg: dubbo.apache.org/dubbo-go
              desc: only rpc knows dubbo-go
            - pkg: github.com/dubbogo/gost
              desc: only rpc knows dubbo-go
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print(|f|ln)$
          msg: libraries write nothing to standard output; programs name the writer
        - pattern: ^panic$
          msg: return an error
    gosec:
      excludes:
        - G104 # errcheck does it
        - G115 # conversions of counts and ports that are checked where they enter
        - G304 # files are named by configuration, never by a request
        - G404 # random delays and samples need no secrecy
    govet:
      enable-all: true
      disable:
        - fieldalignment
        - shadow
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
          arguments: [{allowTypesBefore: "testing.TB,*testing.T,*testing.B"}]
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments: [disableStutteringCheck]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1020", "-ST1021", "-ST1022"] # revive says these
    usetesting:
      os-mkdir-temp: false # t.TempDir fails the test if a library still writes there
      os-temp-dir: true
  exclusions:
    generated: strict
    rules:
      # Tests may be careless with what they clean up and read their own files.
      - path: _test\.go
        linters: [gosec, unparam]
      - path: _test\.go
        linters: [errcheck]
        source: Close\(|Stop\(|Shutdown\(
      - path: _test\.go # a nanosecond of fake time is meant
        linters: [staticcheck]
        text: SA1004
      # Helpers of tests take what a next test will want to say.
      - path: ^(internal/test/nacosconformance|internal/test/dubbotest|internal/test/regsuite)/
        linters: [unparam]
      # RPC methods return errors because callers expect them.
      - path: ^(examples|internal/test/readme)/
        linters: [unparam]
        text: error
      # Programs and test helpers start the programs that they are about.
      - path: ^(cmd|devstack|examples|internal|integration)/
        linters: [gosec]
        text: G204|G702|G703|G704
      # The integration module is helpers of tests from end to end.
      - path: ^(integration|internal/test/dubbotest)/
        linters: [errcheck]
        source: defer .*(Close|RemoveAll)\(
      - path: ^integration/
        linters: [gosec]
      # Nacos compares documents by their MD5.
      - path: ^sdk/
        linters: [gosec]
        text: G401|G501
      - path: ^(cmd|examples|integration/cmd)/
        linters: [forbidigo]
        text: fmt\.Print
      - path: _test\.go
        linters: [forbidigo]

formatters:
  enable: [gofmt]
