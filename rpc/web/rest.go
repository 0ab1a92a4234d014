package web

import (
	_ "embed" // the files below
	"encoding/json"
	"fmt"
	"net/http"

	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/encoding/protojson"
)

// REST paths are further names for some methods. rest.json maps them by google.api.http rules, both for vanguard
// and for the generator of the OpenAPI document.

const restPrefix = "/v1/"

//go:embed rest.json
var restRules []byte

//go:embed openapi.swagger.json
var openAPI []byte

func rules() ([]*annotations.HttpRule, error) {
	var file struct{ HTTP json.RawMessage }
	h := &annotations.Http{}
	if err := json.Unmarshal(restRules, &file); err != nil {
		return nil, fmt.Errorf("read rest.json: %w", err)
	}
	if err := protojson.Unmarshal(file.HTTP, h); err != nil {
		return nil, fmt.Errorf("read the rules of rest.json: %w", err)
	}
	return h.GetRules(), nil
}

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(openAPI)
}
