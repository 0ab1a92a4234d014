// Package altserver is a small alt-DA server in memory, with the HTTP interface of OP's. Devnets and tests use it in the place
// of a real one.
//
//	server := httptest.NewServer(altserver.New(altserver.Options{Generic: true}))
//	commitment := read(server.Client().Post(server.URL+"/put", "application/octet-stream", strings.NewReader("an envelope")))
//	input := read(server.Client().Get(fmt.Sprintf("%s/get/0x%x", server.URL, commitment)))
//
// The package's example runs this. The routes are POST /put/0x<commitment>, POST /put and GET /get/0x<commitment>. A commitment
// is 0x00 and the keccak256 of the input, which the server checks, or 0x01 and bytes of the server's choice. The stored inputs
// are bounded in size and number, and are lost when the server ends. A Server is an http.Handler and may be used concurrently.
package altserver
