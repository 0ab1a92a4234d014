# `npm run generate` makes the examples' client from the .proto files. Paths begin in rpc/.
version: v2
clean: true
inputs:
  - directory: proto
plugins:
  - local: protoc-gen-es
    out: examples/typescript/gen
    opt: target=ts
