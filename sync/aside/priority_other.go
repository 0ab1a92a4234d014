//go:build !linux

package aside

func lowerPriority() {}
