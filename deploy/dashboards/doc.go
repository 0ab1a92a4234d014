// Command dashboards writes the Grafana dashboards of this directory:
//
//	go generate ./deploy/dashboards
//
// With -draw it asks a Prometheus for the last hour instead, and draws each dashboard as an SVG file, without Grafana:
//
//	go run ./deploy/dashboards -draw http://127.0.0.1:9090 -to DIRECTORY
//
// Each dashboard answers one question of an operator, and its first row answers it at a glance. A test of cmd/holdfast/devnet
// checks that running replicas export every metric and label that the dashboards name.
package main

//go:generate go run .
