package web

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"connectrpc.com/connect/v2"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// The handler checks the parameters of a REST path itself, because those of a watch never reach vanguard.

// parameters finds the method of a REST path.
type parameters struct {
	paths   *http.ServeMux // has the patterns; its handlers never run
	methods map[string]protoreflect.MethodDescriptor
}

func newParameters(rules []*annotations.HttpRule) (*parameters, error) {
	p := &parameters{paths: http.NewServeMux(), methods: map[string]protoreflect.MethodDescriptor{}}
	for _, rule := range rules {
		d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(rule.GetSelector()))
		if err != nil {
			return nil, fmt.Errorf("find the method of a REST path: %w", err)
		}
		for _, r := range append(rule.GetAdditionalBindings(), rule) {
			pattern := "GET " + r.GetGet()
			if r.GetPost() != "" {
				pattern = "POST " + r.GetPost()
			}
			p.paths.Handle(pattern, http.NotFoundHandler())
			p.methods[pattern] = d.(protoreflect.MethodDescriptor)
		}
	}
	return p, nil
}

// method returns the method of a request's REST path, or nil.
func (p *parameters) method(r *http.Request) protoreflect.MethodDescriptor {
	_, pattern := p.paths.Handler(r)
	return p.methods[pattern]
}

// streams reports whether a rule is of a watch.
func (p *parameters) streams(rule *annotations.HttpRule) bool {
	method := p.methods["GET "+rule.GetGet()]
	return method != nil && method.IsStreamingServer()
}

// check refuses a parameter that is not a field of the path's request.
func (p *parameters) check(r *http.Request) error {
	method := p.method(r)
	if method == nil {
		return nil // an unknown path: the handler refuses it later
	}
	for name := range r.URL.Query() {
		if fieldsOf(method.Input(), name) == nil {
			return connect.Errorf(connect.CodeInvalidArgument,
				"%s has no parameter %q; /openapi.json lists those that it has", r.URL.Path, name)
		}
	}
	return nil
}

// fieldsOf returns the fields along a path of names, separated by dots; nil if it leads to no field.
func fieldsOf(m protoreflect.MessageDescriptor, path string) (fields []protoreflect.FieldDescriptor) {
	for name := range strings.SplitSeq(path, ".") {
		if m == nil {
			return nil
		}
		f := m.Fields().ByName(protoreflect.Name(name))
		if f == nil {
			f = m.Fields().ByJSONName(name)
		}
		if f == nil {
			return nil
		}
		fields, m = append(fields, f), f.Message()
	}
	return fields
}

// requestOf returns checked parameters as the JSON of a request. That JSON takes a string for every scalar but a boolean.
func requestOf(m protoreflect.MessageDescriptor, query url.Values) (map[string]any, error) {
	request := map[string]any{}
	for name, values := range query {
		fields, object := fieldsOf(m, name), request
		last := fields[len(fields)-1]
		if len(values) > 1 || last.Message() != nil {
			return nil, connect.Errorf(connect.CodeInvalidArgument,
				"the parameter %q must be given once, and name a single value", name)
		}
		for _, f := range fields[:len(fields)-1] {
			if object[f.JSONName()] == nil {
				object[f.JSONName()] = map[string]any{}
			}
			object = object[f.JSONName()].(map[string]any)
		}
		object[last.JSONName()] = values[0]
		if last.Kind() == protoreflect.BoolKind && (values[0] == "true" || values[0] == "false") {
			object[last.JSONName()] = values[0] == "true"
		}
	}
	return request, nil
}
