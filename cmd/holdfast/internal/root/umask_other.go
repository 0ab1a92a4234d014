//go:build !unix

package root

func keepFilesFromOthers() {}
