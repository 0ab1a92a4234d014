package da

// DecodeObject reads an object as an archive does, without its cache.
func DecodeObject(b []byte, limit int) (Object, error) {
	o, err := decodePacked(b)
	if err != nil {
		return Object{}, err
	}
	return o.unpack(limit)
}
