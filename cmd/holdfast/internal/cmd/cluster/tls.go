package clustercmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/certs"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

func newTLS(a *app.App) *cobra.Command {
	c := cli.Group("tls", "Issue, inspect and rotate certificates",
		newTLSAuthority(a), newTLSIssue(a), newTLSInspect(a), newTLSRotate(a), newTLSTrust(a))
	c.Annotations = cli.Traits(cli.TakesNothing)
	return c
}

// tlsAuthority is the result of `tls authority`.
type tlsAuthority struct {
	Directory string    `json:"directory"`
	NotAfter  time.Time `json:"not_after"`
}

func newTLSAuthority(a *app.App) *cobra.Command {
	var cluster string
	var life int
	c := &cobra.Command{
		Use: "authority DIR", Short: "Make a development authority", Args: cli.ExactArgs("DIR"),
		Long: "Authority makes a key and a self-signed certificate in DIR, ca.key and ca.crt. With ca.key\n" +
			"anybody can act as any member or client of the cluster, so keep it offline. You can instead\n" +
			"let your own authority sign certificates that name holdfast://CLUSTER/node/ID or\n" +
			"holdfast://CLUSTER/client/NAME.",
		RunE: func(_ *cobra.Command, args []string) error {
			now := time.Now()
			authority, err := mtls.NewAuthority(cluster, now, certs.Days(life))
			if err != nil {
				return exitcode.Usagef("%v", err)
			}
			if err := authority.Write(args[0]); err != nil {
				return err
			}
			report := tlsAuthority{Directory: args[0], NotAfter: now.Add(certs.Days(life)).UTC()}
			return a.Print(report, func(w io.Writer) {
				output.Row(w, "authority", report.Directory, "until "+report.NotAfter.Format(time.DateOnly))
			})
		},
	}
	c.Flags().StringVar(&cluster, "cluster", config.Default().Node.Cluster, "name of the cluster")
	daysFlag(c, &life, certs.AuthorityDays)
	return c
}

func daysFlag(c *cobra.Command, n *int, def int) {
	c.Flags().IntVar(n, "days", def, "validity in days")
	c.PreRunE = func(*cobra.Command, []string) error {
		if *n < 1 || *n > 36500 {
			return exitcode.Usagef("--days is %d; must be 1 to 36500", *n)
		}
		return nil
	}
}

type issueFlags struct {
	authority, cluster, node, client, out string
	roles, hosts                          []string
	days                                  int
}

func newTLSIssue(a *app.App) *cobra.Command {
	var f issueFlags
	c := &cobra.Command{
		Use: "issue", Short: "Sign a new certificate for a replica or a client", Args: cli.NoArgs,
		Long: "Issue makes a key and signs its certificate with a development authority. The directory then holds tls.crt,\n" +
			"tls.key and ca.crt. Name it in tls.directory of a replica, or in --credentials of a command.",
		RunE: func(*cobra.Command, []string) error {
			if f.node != "" {
				a.WillWriteSecrets(f.out)
			}
			return runTLSIssue(a.Printer, f)
		},
	}
	flags := c.Flags()
	flags.StringVar(&f.authority, "authority", "", "directory of the authority")
	flags.StringVar(&f.cluster, "cluster", config.Default().Node.Cluster, "name of the cluster")
	flags.StringVar(&f.node, "node", "", "id of the replica that gets the certificate")
	flags.StringVar(&f.client, "client", "", "name of the client that gets the certificate")
	flags.StringSliceVar(&f.roles, "role", nil, "roles of the client: reader, sequencer, prover, guardian, operator")
	flags.StringSliceVar(&f.hosts, "host", nil, "host names or addresses in the certificate, for programs that check them, such as a scraper of metrics")
	flags.StringVar(&f.out, "out", "", "directory to write to; must not hold credentials yet")
	daysFlag(c, &f.days, certs.CertificateDays)
	return c
}

func (f *issueFlags) request(now time.Time) (mtls.Request, error) {
	r := mtls.Request{
		Identity: mtls.Identity{Cluster: f.cluster, Kind: mtls.Node, Name: f.node},
		Units:    f.roles, Hosts: f.hosts, NotBefore: now.Add(-5 * time.Minute), NotAfter: now.Add(certs.Days(f.days)),
	}
	switch {
	case f.authority == "" || f.out == "":
		return r, exitcode.Usagef("--authority and --out must be given")
	case (f.node == "") == (f.client == ""):
		return r, exitcode.Usagef("give either --node or --client")
	case f.node != "" && len(f.roles) > 0:
		return r, exitcode.Usagef("--role is for a client")
	case f.client != "":
		r.Identity.Kind, r.Identity.Name = mtls.Client, f.client
	}
	for _, role := range f.roles {
		if _, err := server.ParseRole(role); err != nil {
			return r, exitcode.Usagef("--role: %v", err)
		}
	}
	if err := r.Identity.Validate(); err != nil {
		return r, exitcode.Usagef("%v", err)
	}
	return r, nil
}

func runTLSIssue(out *output.Printer, f issueFlags) error {
	r, err := f.request(time.Now())
	if err != nil {
		return err
	}
	authority, err := mtls.OpenAuthority(f.authority)
	if err != nil {
		return err
	}
	if err := certs.IssueTo(authority, r, f.out); err != nil {
		return err
	}
	return printCredentials(out, []string{f.out})
}

// tlsDirectory describes one directory of credentials.
type tlsDirectory struct {
	Directory   string    `json:"directory"`
	Identity    string    `json:"identity"`
	Roles       []string  `json:"roles"`
	Serial      string    `json:"serial"`
	NotAfter    time.Time `json:"not_after"`
	DaysLeft    int       `json:"days_left"`
	Authorities []string  `json:"authorities"`
	Problem     string    `json:"problem,omitempty"`
}

func newTLSInspect(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "inspect DIR...", Short: "Show the identity and the expiry of certificates, and whether a replica would accept them",
		Args: someArgs, RunE: func(_ *cobra.Command, args []string) error { return printCredentials(a.Printer, args) },
	}
}

// someArgs wants at least one argument.
func someArgs(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return exitcode.Usagef("%s takes at least one directory; see `%s --help`", c.CommandPath(), c.CommandPath())
	}
	return nil
}

func printCredentials(out *output.Printer, dirs []string) error {
	reports := make([]tlsDirectory, 0, len(dirs))
	var bad []string
	for _, dir := range dirs {
		r, err := inspectCredentials(dir, time.Now())
		if err != nil {
			return err
		}
		if r.Problem != "" {
			bad = append(bad, dir)
		}
		reports = append(reports, r)
	}
	err := out.Print(reports, func(w io.Writer) {
		output.Row(w, "DIRECTORY", "IDENTITY", "ROLES", "DAYS LEFT", "AUTHORITIES", "EXPIRES", "SERIAL", "")
		for _, r := range reports {
			note := r.Problem
			if note == "" && r.DaysLeft < doctor.FewDays {
				note = "expires soon: `holdfast cluster tls rotate`"
			}
			output.Row(w, r.Directory, r.Identity, strings.Join(r.Roles, ","), r.DaysLeft, len(r.Authorities),
				r.NotAfter.Format(time.RFC3339), fmt.Sprintf("%.12s", r.Serial), note)
		}
	})
	if err == nil && len(bad) > 0 {
		err = exitcode.Inconsistentf("not usable: %s; issue new credentials with `holdfast cluster tls issue`",
			strings.Join(bad, ", "))
	}
	return err
}

func inspectCredentials(dir string, now time.Time) (tlsDirectory, error) {
	c, err := mtls.Inspect(dir)
	if err != nil {
		return tlsDirectory{}, err
	}
	r := tlsDirectory{
		Directory: dir, Identity: c.Identity.URI().String(), Roles: append([]string{}, c.Leaf.Subject.OrganizationalUnit...),
		Serial: c.Leaf.SerialNumber.Text(16), NotAfter: c.Leaf.NotAfter.UTC(),
		DaysLeft: int(c.Leaf.NotAfter.Sub(now) / certs.Days(1)),
	}
	for _, authority := range c.Authorities {
		r.Authorities = append(r.Authorities, authority.Subject.CommonName)
	}
	if c.Problem != nil {
		r.Problem = c.Problem.Error()
	}
	return r, nil
}

func newTLSRotate(a *app.App) *cobra.Command {
	var from string
	var life int
	c := &cobra.Command{
		Use: "rotate DIR...", Short: "Give directories new keys and certificates of the same identities", Args: someArgs,
		Long: "Rotate replaces tls.key and tls.crt of each DIR. Running replicas load them within tls.reload_interval, without a\n" +
			"restart. Every ca.crt must have the authority already: see `holdfast cluster tls trust`.",
		RunE: func(_ *cobra.Command, args []string) error {
			if from == "" {
				return exitcode.Usagef("--authority must be given")
			}
			authority, err := mtls.OpenAuthority(from)
			if err != nil {
				return err
			}
			now := time.Now()
			for _, dir := range args {
				if err := authority.Renew(dir, now.Add(-5*time.Minute), now.Add(certs.Days(life))); err != nil {
					return err
				}
			}
			return printCredentials(a.Printer, args)
		},
	}
	c.Flags().StringVar(&from, "authority", "", "directory of the authority that signs")
	daysFlag(c, &life, certs.CertificateDays)
	return c
}

func newTLSTrust(a *app.App) *cobra.Command {
	var from string
	var only bool
	c := &cobra.Command{
		Use: "trust DIR...", Short: "Add an authority to the trusted ones of directories, or make it the only one", Args: someArgs,
		Long: "Trust adds the authority's certificate to ca.crt of each DIR. With --only it removes every other authority.\n" +
			"Replicas then refuse the certificates of the removed authorities, and close connections that use one.",
		RunE: func(_ *cobra.Command, args []string) error {
			if from == "" {
				return exitcode.Usagef("--authority must be given")
			}
			text, err := os.ReadFile(filepath.Join(from, mtls.AuthorityFile))
			if err != nil {
				return fmt.Errorf("read authority: %w", err)
			}
			for _, dir := range args {
				if err := mtls.Trust(dir, text, only); err != nil {
					return err
				}
			}
			return printCredentials(a.Printer, args)
		},
	}
	c.Flags().StringVar(&from, "authority", "", "directory of the authority")
	c.Flags().BoolVar(&only, "only", false, "remove every other authority")
	return c
}
