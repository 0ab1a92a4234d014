package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

func main() {
	from := prometheus{end: time.Now()}
	flag.StringVar(&from.url, "draw", "", "address of a Prometheus whose values are drawn")
	flag.StringVar(&from.job, "job", "holdfast", "with -draw: the cluster's job")
	flag.TextVar(&from.end, "end", from.end, "with -draw: the end of the hour that is drawn")
	to := flag.String("to", ".", "directory of the files")
	flag.Parse()
	for _, d := range dashboards() {
		if err := write(&d, &from, *to); err != nil {
			_, _ = fmt.Fprintf(os.Stderr, "dashboard %s: %v\n", d.uid, err)
			os.Exit(1)
		}
	}
}

func write(d *dashboard, from *prometheus, directory string) error {
	name, content := d.file, d.json
	if from.url != "" {
		name, content = strings.TrimSuffix(name, ".json")+".svg", func() ([]byte, error) { return d.draw(context.Background(), from) }
	}
	text, err := content()
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(directory, name), text, 0o644) //nolint:gosec,wrapcheck // for everybody to read; the error names the file
}
