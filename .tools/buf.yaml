# The protobuf modules and their lint rules. Run buf at the top level with `--config .tools/buf.yaml`, as `make lint`
# and `make generate` do: the paths start there.
version: v2
modules:
  - path: rpc/proto
  - path: cluster/proto
lint:
  use:
    - STANDARD
    - COMMENTS
breaking:
  use:
    - FILE
