package doctorcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/mask"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// bundle is what a supporter needs. It has no order, and every URL in it is masked.
type bundle struct {
	Version       string           `json:"version"`
	Platform      string           `json:"platform"`
	MadeMs        int64            `json:"made_ms"`
	Doctor        doctorReport     `json:"doctor"`
	Configuration json.RawMessage  `json:"configuration"`
	Replicas      []map[string]any `json:"replicas"`
}

// writeBundle writes a bundle to a new file. A replica that does not answer is described by its errors.
func writeBundle(ctx context.Context, a *app.App, path string, cfg *config.Config, r doctorReport) error {
	inForce := cfg.InForce()
	masked, err := inForce.JSON()
	if err != nil {
		return err
	}
	b := bundle{
		Version: a.Version, Platform: fmt.Sprintf("%s/%s, %d CPUs", runtime.GOOS, runtime.GOARCH, runtime.NumCPU()),
		MadeMs: time.Now().UnixMilli(), Doctor: r, Configuration: json.RawMessage(masked),
	}
	err = a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		var asked sync.WaitGroup
		for _, address := range c.Endpoints() {
			replica := map[string]any{"address": address}
			b.Replicas = append(b.Replicas, replica)
			asked.Go(func() { describeReplica(ctx, c, address, replica) })
		}
		asked.Wait()
		return nil
	})
	if err != nil {
		return err
	}
	text, err := exactjson.MarshalIndent(b)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(maskValues(text, configuredURLs(cfg)), '\n'))
	return errors.Join(err, f.Close())
}

// configuredURLs returns the URLs of a configuration that have something to hide, also those in files and variables.
func configuredURLs(cfg *config.Config) (urls []string) {
	mask.Strings(*cfg, func(value string, of reflect.Type) string {
		if of == reflect.TypeFor[config.Endpoint]() {
			value, _ = config.Endpoint(value).Resolve() // a finding reports the error
		}
		if mask.URL(value) != value {
			urls = append(urls, value)
		}
		return value
	})
	return urls
}

// jsonString matches a string of a JSON document, with the colon if it is a key.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*":?`)

// maskValues masks each string value of a JSON document, because any error of a replica or a library may quote a URL.
func maskValues(document []byte, known []string) []byte {
	return jsonString.ReplaceAllFunc(document, func(quoted []byte) []byte {
		var value string
		if json.Unmarshal(quoted, &value) == nil { // it fails for a key
			quoted, _ = json.Marshal(mask.Text(value, known...))
		}
		return quoted
	})
}

func describeReplica(ctx context.Context, c *client.Client, at string, into map[string]any) {
	add := func(name string) func(proto.Message, error) {
		return func(m proto.Message, err error) {
			if err != nil {
				into[name] = map[string]any{"error": err.Error()}
			} else {
				into[name] = output.Document(m)
			}
		}
	}
	add("status")(client.AskAt(ctx, c, at, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{}))
	add("alerts")(client.AskAt(ctx, c, at, pb.NewAlertServiceClient, pb.AlertServiceClient.ListAlerts,
		&pb.ListAlertsRequest{}))
	add("layers")(client.AskAt(ctx, c, at, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{}))
	add("consistency")(client.AskAt(ctx, c, at, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency,
		&pb.ConsistencyRequest{}))
}
