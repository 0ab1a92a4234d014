package mtls

// Units returns the organizational units of the certificate in use.
func (s *Store) Units() []string { return s.current.Load().cert.Leaf.Subject.OrganizationalUnit }

// IsAnyone accepts every identity of the cluster.
func IsAnyone(Peer) error { return nil }
