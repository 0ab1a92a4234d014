package node

import (
	"gocloud.dev/blob/azureblob"
	_ "gocloud.dev/blob/s3blob" // s3://bucket, and other services with the S3 API

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// S3 and Azure are the object stores that da.archive may name besides a directory. Google's driver is not among them,
// because it would make the binary a third larger.
func init() { da.RegisterOpener(azureblob.Scheme, azureOpener{}) }
