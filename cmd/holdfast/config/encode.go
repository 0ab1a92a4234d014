package config

import (
	"fmt"
	"reflect"

	"github.com/goccy/go-yaml"
)

// YAML returns the configuration in the form of the file, with masked secrets.
func (c *Config) YAML() (string, error) {
	m := c.Masked()
	b, err := yaml.Marshal(&m)
	if err != nil {
		return "", fmt.Errorf("encode configuration: %w", err)
	}
	return string(b), nil
}

// FileYAML returns the text of a configuration file. It has only the keys whose values differ from the defaults, so that
// clusters get better defaults from later releases. Endpoints are not masked. The file always names its replica, because a
// copy for another replica needs another name.
func (c *Config) FileYAML() (string, error) {
	defaults := c.defaults()
	defaults.Node.ID = ""
	changed := differences(reflect.ValueOf(c).Elem(), reflect.ValueOf(&defaults).Elem())
	b, err := yaml.Marshal(changed)
	if err != nil {
		return "", fmt.Errorf("encode configuration: %w", err)
	}
	return string(b), nil
}

// differences returns the keys of a section whose values differ from the defaults.
func differences(v, defaults reflect.Value) yaml.MapSlice {
	var out yaml.MapSlice
	for i, key := range keys(v) {
		field, standard := v.Field(i), defaults.Field(i)
		switch {
		case isSection(field):
			if below := differences(field, standard); len(below) > 0 {
				out = append(out, yaml.MapItem{Key: key, Value: below})
			}
		case field.Kind() == reflect.Slice && field.Len() == standard.Len() && field.Len() == 0: // nil or empty
		case !reflect.DeepEqual(written(v, i), standard.Interface()):
			out = append(out, yaml.MapItem{Key: key, Value: written(v, i)})
		}
	}
	return out
}

// JSON returns the configuration as one JSON document with the keys of the file and masked secrets.
func (c *Config) JSON() ([]byte, error) {
	text, err := c.YAML()
	if err != nil {
		return nil, err
	}
	b, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("encode configuration: %w", err)
	}
	return b, nil
}
