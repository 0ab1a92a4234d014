package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// A picture shows so much time, in steps.
const (
	span = time.Hour
	step = 30 * time.Second
)

// prometheus answers the queries of panels for the hour before end.
type prometheus struct {
	url, job string
	end      time.Time
}

// A line is one series of a panel.
type line struct {
	name   string
	points []point
}

// A point's time goes from 0 to 1 over the picture's span.
type point struct{ time, value float64 }

// lines returns the series of a panel that have a value.
func (s *prometheus) lines(ctx context.Context, p *panel) (lines []line, err error) {
	for _, q := range p.queries {
		matrix, err := s.ask(ctx, strings.ReplaceAll(q.expr, "$job", s.job))
		if err != nil {
			return nil, fmt.Errorf("panel %q: %w", p.title, err)
		}
		for _, series := range matrix {
			l := line{name: q.legend}
			for label, value := range series.Metric {
				l.name = strings.ReplaceAll(l.name, "{{"+string(label)+"}}", string(value))
			}
			for _, v := range series.Values {
				if x := float64(v.Value); !math.IsNaN(x) && !math.IsInf(x, 0) {
					l.points = append(l.points, point{1 - float64(s.end.Sub(v.Timestamp.Time()))/float64(span), x})
				}
			}
			if len(l.points) > 0 {
				lines = append(lines, l)
			}
		}
	}
	return lines, nil
}

func (s *prometheus) ask(ctx context.Context, query string) (model.Matrix, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	form := url.Values{"query": {query}, "step": {step.String()}, "start": {s.end.Add(-span).Format(time.RFC3339)}, "end": {s.end.Format(time.RFC3339)}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+"/api/v1/query_range?"+form.Encode(), nil)
	if err != nil {
		return nil, fmt.Errorf("address of Prometheus: %w", err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("ask Prometheus: %w", err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	var answer struct {
		Error string `json:"error"`
		Data  struct {
			Result model.Matrix `json:"result"`
		} `json:"data"`
	}
	if err = json.NewDecoder(response.Body).Decode(&answer); err != nil || response.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("%s answers %s: %s", s.url, response.Status, answer.Error), err)
	}
	return answer.Data.Result, nil
}
