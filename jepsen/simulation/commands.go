package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/commandline"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The operator works with the product's command line, and with a context file as `holdfast init` writes one.

// These flags name files as the runbooks and the remedies do.
const (
	asGuardian = " --key-file keys/guardian"
	withConfig = " --config cluster/node1/holdfast.yaml"
)

// commandTries is how often the operator types a command. L1 and the archive fail now and then, also for commands.
const commandTries = 8

// resumesOwnHalt matches the commands that may end the operator's halt of intake.
var resumesOwnHalt = regexp.MustCompile(`resume --scope (all|intake) (--cause (\S*,)?operator|--reason)`)

// exitStatus is the error of a command that fails.
type exitStatus int

const (
	wantsMore exitStatus = 2 // the command lacks a flag
	notFound  exitStatus = 6 // it finds nothing to do
)

func (e exitStatus) Error() string { return fmt.Sprint("exits with ", int(e)) }

// command runs one command line, in which no argument has a space, and returns its standard output.
func (s *simulation) command(format string, args ...any) ([]byte, error) {
	line := strings.NewReplacer("keys/guardian", s.keyFile(guardian), "cluster/node1/holdfast.yaml", s.configFile()).
		Replace(fmt.Sprintf(format, args...))
	if kept, rollsBack := keptBatch(line); rollsBack {
		s.current().PermitRollback(kept)
		// A reconciliation halts the cluster while it runs, and a rollback closes it.
		s.permitHalts(cursor.HaltL1Differs, cursor.ClosedByRollback(kept, s.newest().Status().MinVersion).Kind,
			cursor.HaltRolledBack)
	}
	if strings.HasPrefix(line, "contract revert ") { // a remedy may ask for it, whatever the incident was
		s.permitHalts(cursor.HaltL1Differs)
	}
	if resumesOwnHalt.MatchString(line) {
		s.current().StopIntake(false)
	}
	if releases.MatchString(line) {
		return s.runAndConsent(line)
	}
	return s.run(line)
}

// run types a line once, and permits nothing.
func (s *simulation) run(line string) ([]byte, error) {
	s.trace.note("operator", "holdfast %s", line)
	if err := s.writeContext(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.outside.power, time.Minute)
	defer cancel()
	var stdout, stderr bytes.Buffer
	env := []string{"HOLDFAST_CONTEXT=" + s.path("context.yaml")}
	var exit int
	s.underFaults(cancel, func() { exit = commandline.Run(ctx, strings.Fields(line), env, &stdout, &stderr) })
	s.log.Info("command", "line", line, "status", exit, "stdout", stdout.String(), "stderr", stderr.String())
	if exit != 0 {
		text := strings.TrimSpace(stderr.String())
		return stdout.Bytes(), fmt.Errorf("`holdfast %s` %w: %s",
			line, exitStatus(exit), text[max(0, strings.Index(text, "holdfast: ")):])
	}
	return stdout.Bytes(), nil
}

// keptBatch returns the batch to which a command in a text rolls back.
func keptBatch(text string) (number uint64, rollsBack bool) {
	_, rest, _ := strings.Cut(text, "recover reconcile --batch ")
	_, err := fmt.Sscan(rest, &number)
	return number, err == nil
}

// insist repeats a command until it succeeds, and otherwise ends the run.
func (s *simulation) insist(format string, args ...any) (stdout []byte) {
	s.retry(func() (err error) {
		stdout, err = s.command(format, args...)
		return err
	})
	return stdout
}

func (s *simulation) retry(try func() error) {
	for n := 1; s.checks.err() == nil; n++ {
		if n == commandTries/2 { // a command with many requests may never get through otherwise
			defer s.unreliable.Store(s.unreliable.Swap(false))
		}
		if err := try(); err == nil || n == commandTries {
			s.must(err)
			return
		}
		time.Sleep(blockTime)
	}
}

func (s *simulation) configFile() string { return s.path("holdfast.yaml") }

// writeContext writes the context, and the configuration that it names.
func (s *simulation) writeContext() error {
	text := "config: holdfast.yaml\nendpoints: [" + strings.Join(s.rpcAddresses(), ", ") + "]\n"
	if s.tls {
		text += "credentials: tls-client\n"
	}
	configuration, err := s.configOf(s.replicas[0], s.path("data"), s.outside).YAML()
	return errors.Join(err, os.WriteFile(s.configFile(), []byte(configuration), 0o600),
		os.WriteFile(s.path("context.yaml"), []byte(text), 0o600))
}
