package wire

// StateWatcher is the state in the status of a watcher, where a replica has its state in Raft.
const StateWatcher = "watcher"

// WatcherRefusal begins the message with which a watcher refuses a call that needs a cluster.
const WatcherRefusal = "this is a watcher, which only reads L1 and takes no orders or commands"
