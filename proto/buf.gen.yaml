# Generates Go into ./gen. Run this in the root of your module: buf generate PROTO --template PROTO/buf.gen.yaml
version: v2
managed:
  enabled: true
  override:
    # The path of your module, followed by /gen.
    - file_option: go_package_prefix
      value: hexcabclient/gen
  disable:
    - path: google
plugins:
  - local: [go, run, google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12]
    out: gen
    opt: paths=source_relative
  - local: [go, run, google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2]
    out: gen
    opt: paths=source_relative
