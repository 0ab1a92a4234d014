package cursor

// Uncounted returns the cursor's encoding as if it had refused no event.
func Uncounted(c *Cursor) []byte {
	copied := *c
	copied.illegal = 0
	return copied.Append(nil)
}
