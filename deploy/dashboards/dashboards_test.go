package main

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

// The JSON files match the code, and every panel has a description.
func TestDashboardsAreWritten(t *testing.T) {
	uids := map[string]bool{}
	for _, d := range dashboards() {
		text, err := d.json()
		if err != nil {
			t.Fatal(err)
		}
		if there, err := os.ReadFile(d.file); err != nil || !bytes.Equal(there, text) {
			t.Errorf("%s is not what the code says (%v): run `go generate ./deploy/dashboards`", d.file, err)
		}
		if uids[d.uid] {
			t.Errorf("two dashboards are called %s", d.uid)
		}
		uids[d.uid] = true
		for _, row := range d.rows {
			for _, p := range row {
				if p.title == "" || p.about == "" || len(p.queries) == 0 || pageWidth%len(row) != 0 {
					t.Errorf("%s: panel %q of a row of %d lacks a title, words or a query, or does not fit", d.file, p.title, len(row))
				}
			}
		}
	}
}

// A picture is well-formed with any label, shows a bad value in red, and leaves out values that are not numbers.
func TestPicture(t *testing.T) {
	end := time.Unix(7200, 0)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.FormValue("query"), "$job") {
			t.Errorf("the job is not named in %s", r.FormValue("query"))
		}
		_, _ = io.WriteString(w, `{"status":"success","data":{"resultType":"matrix","result":[`+
			`{"metric":{"scope":"<a>&"},"values":[[3600,"0"],[7170,"1"],[7200,"NaN"]]}]}}`)
	}))
	defer server.Close()
	d := safety()
	svg, err := d.draw(t.Context(), &prometheus{url: server.URL, job: "a", end: end})
	if err == nil {
		err = xml.Unmarshal(svg, new(struct{}))
	}
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{`fill="red"`: true, ">yes<": true, "&lt;a&gt;&amp;": true, "NaN": false} {
		if bytes.Contains(svg, []byte(text)) != want {
			t.Errorf("the picture has %s: %t", text, !want)
		}
	}
}
