// Package docs has tests only. They hold pages and comments against the tree, so that no name in them points nowhere.
//
//	go test ./jepsen/docs
package docs
