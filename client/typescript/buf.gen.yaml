version: v2
clean: true
inputs:
  - directory: ../../proto/src/main/protobuf
    paths:
      - ../../proto/src/main/protobuf/balsa/v1
plugins:
  - local: protoc-gen-es
    out: src/gen
    opt: [target=ts, import_extension=js]
