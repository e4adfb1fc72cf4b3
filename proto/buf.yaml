# ./dev protos runs `buf lint`, and `buf breaking` against the last release.
version: v2
lint:
  # Without the rules for comments of fields, enum values and messages: buf does not read trailing comments, which
  # fields have here, and the comment of an RPC describes its messages. docs/api shows what is missing.
  use: [STANDARD, COMMENT_SERVICE, COMMENT_RPC, COMMENT_ENUM, COMMENT_ONEOF]
  # An unchanged file of Google.
  ignore: [google]
breaking:
  # Checks more than the wire format, because generated client code also depends on file names.
  use: [FILE]
