apiVersion: v2
name: holdfast
description: Replicated sequencer state of an order-book rollup, three or five replicas in one Raft group
type: application
version: 0.1.0
appVersion: latest
home: https://github.com/holdfast-rollup/holdfast
kubeVersion: ">=1.30.0-0"
