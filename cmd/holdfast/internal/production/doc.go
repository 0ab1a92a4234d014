// Package production says what a cluster on a real chain needs.
package production
