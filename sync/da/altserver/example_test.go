package altserver_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/da/altserver"
)

// A generic server chooses the commitment of an input, and returns the input for that commitment.
func Example() {
	read := func(resp *http.Response, err error) []byte {
		if err != nil {
			panic(err)
		}
		body, err := io.ReadAll(resp.Body)
		if err = errors.Join(err, resp.Body.Close()); err != nil {
			panic(err)
		}
		return body
	}
	server := httptest.NewServer(altserver.New(altserver.Options{Generic: true}))
	defer server.Close()
	commitment := read(server.Client().Post(server.URL+"/put", "application/octet-stream", strings.NewReader("an envelope")))
	input := read(server.Client().Get(fmt.Sprintf("%s/get/0x%x", server.URL, commitment)))
	fmt.Printf("0x%x: %s\n", commitment, input)
	// Output:
	// 0x01ff0000000000000001: an envelope
}
