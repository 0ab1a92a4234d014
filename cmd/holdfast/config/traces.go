package config

import "strings"

// Traces sends OpenTelemetry traces of submissions, from their arrival until they are finalized.
type Traces struct {
	// Endpoint is the URL of a collector that takes OTLP over HTTP, such as "http://127.0.0.1:4318"; empty for no traces.
	// A URL without a path gets /v1/traces.
	Endpoint string `yaml:"endpoint"`
	// PerSecond bounds the traces that the replica begins each second. It joins as many traces of its callers.
	PerSecond int `yaml:"per_second"`
}

func (c *Config) validateTraces(v *validator) {
	v.within("traces.per_second", c.Traces.PerSecond, 1, 1000)
	switch e := c.Traces.Endpoint; {
	case strings.ContainsAny(e, "@?"):
		v.fault("traces.endpoint", "must have no user and no query; put credentials into OTEL_EXPORTER_OTLP_HEADERS")
	case e != "":
		v.check("traces.endpoint", checkHTTP(e))
	}
}
