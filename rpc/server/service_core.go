package server

import pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"

// coreService serves the calls of a trading core.
type coreService struct {
	pb.UnimplementedCoreServiceServer
	*Server
}
