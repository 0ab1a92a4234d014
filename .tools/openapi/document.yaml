# What the document says of itself. The generator takes it from the first file.
openapiOptions:
  file:
    - file: holdfast/v1/disk.proto
      option:
        info:
          title: Holdfast
          version: "1"
          description: "The API of a replica as JSON over HTTP. Every other method is at POST /holdfast.v1.SERVICE/METHOD, with its request as JSON (rpc/web)."
  method:
    - method: holdfast.v1.SequencerService.WatchBook
      option:
        produces: [text/event-stream]
        responses:
          "200": {description: The data of each server-sent event., schema: {jsonSchema: {ref: .holdfast.v1.WatchBookResponse}}}
    - method: holdfast.v1.SequencerService.WatchFills
      option:
        produces: [text/event-stream]
        responses:
          "200": {description: The data of each server-sent event., schema: {jsonSchema: {ref: .holdfast.v1.WatchFillsResponse}}}
    - method: holdfast.v1.SequencerService.WatchHeads
      option:
        produces: [text/event-stream]
        responses:
          "200": {description: The data of each server-sent event., schema: {jsonSchema: {ref: .holdfast.v1.WatchHeadsResponse}}}
    - method: holdfast.v1.SequencerService.WatchReverted
      option:
        produces: [text/event-stream]
        responses:
          "200": {description: The data of each server-sent event., schema: {jsonSchema: {ref: .holdfast.v1.WatchRevertedResponse}}}
