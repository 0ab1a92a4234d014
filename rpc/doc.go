// Package rpc has no code. The packages below it are the ways in which programs talk to a Holdfast replica:
//
//	proto     the protocol; `make generate` makes the Go code next to each .proto file
//	wire      codecs and checks that server and client share
//	server    the services on one replica
//	client    the Go client
//	web       the same services over HTTP
//	console   the page that shows the cluster
//
// deploy/manual/integrate/api.md describes the API for callers.
package rpc
