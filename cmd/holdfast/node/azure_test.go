package node

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"gocloud.dev/blob/azureblob"
)

// Any domain may be named, with either protocol. A token goes only to the origin of its environment.
func TestAzureEndpoints(t *testing.T) {
	const refused = ""
	for _, c := range []struct{ token, query, want string }{
		{"", "", "https://book.blob.core.windows.net"},
		{"", "storage_account=other", "https://other.blob.core.windows.net"},
		{"", "domain=privatelink.blob.example", "https://book.privatelink.blob.example"},
		{"", "domain=blob.example&protocol=http", "http://book.blob.example"},
		{"", "domain=edge.example&cdn=true", "https://edge.example"},
		{"", "domain=azurite:10000&protocol=http&localemu=true", "http://azurite:10000/book"},
		{"", "domain=127.0.0.1:10000&protocol=http", "http://127.0.0.1:10000/book"},
		{"", "domain=localhost:10000", "https://localhost:10000/book"},
		{"", "storage_account=", refused},
		{"", "protocol=ftp", refused},
		{"", "cdn=perhaps", refused},
		{"", "domain=a.example&domain=b.example", refused},
		{"", "region=west", refused},
		{"sig=1", "protocol=https", "https://book.blob.core.windows.net?sig=1"},
		{"sig=1", "protocol=http", refused},
		{"sig=1", "domain=blob.example", refused},
	} {
		query, err := url.ParseQuery(c.query)
		if err != nil {
			t.Fatal(err)
		}
		got, err := azureEndpoint(azureblob.ServiceURLOptions{AccountName: "book", SASToken: c.token}, query)
		if (err != nil) != (c.want == refused) || err == nil && got.String() != c.want {
			t.Errorf("token %q, %s: %v, %v; want %q", c.token, c.query, got, err, c.want)
		}
	}
}

// An account's key signs the requests, whether it has its own variable or is part of a connection string.
func TestArchiveOnAzureWithAKey(t *testing.T) {
	for variable, value := range map[string]string{
		"AZURE_STORAGE_KEY":               "a2V5",
		"AZURE_STORAGE_CONNECTION_STRING": "AccountName=account;AccountKey=a2V5;BlobEndpoint=SERVER/account",
	} {
		t.Run(variable, func(t *testing.T) {
			store := &container{objects: map[string][]byte{}, blocks: map[string][]byte{}}
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if got := r.Header.Get("Authorization"); !strings.HasPrefix(got, "SharedKey account:") {
					t.Errorf("authorized by %q", got)
				}
				store.ServeHTTP(w, r)
			}))
			t.Cleanup(server.Close)
			t.Setenv("AZURE_STORAGE_ACCOUNT", "account")
			t.Setenv(variable, strings.ReplaceAll(value, "SERVER", server.URL))
			checkArchiveOn(t, &store.bucket, "azblob://container?protocol=http&domain="+server.Listener.Addr().String())
		})
	}
}
