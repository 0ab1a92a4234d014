package main

import (
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newAccountOpen(a *app) *cobra.Command {
	s := submission{what: "the account"}
	c := &cobra.Command{
		Use: "open ID ADDRESS", Short: "Open an account with a chosen id, without a deposit",
		Args: exactArgs("ID", "ADDRESS"),
		Long: `Open creates an empty account that an L1 address owns. The address cannot be changed later.
An address can own several accounts; its deposits go to the one with the lowest id. It needs
program version 2.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := strconv.ParseUint(args[0], 10, 64)
			if err != nil || id == 0 {
				return usage("%q is not an account's id: a whole number from 1 to 2^64-1", args[0])
			}
			t := command.Transition{Kind: command.OpenAccount, Account: id}
			if err = addressFlag("ADDRESS", args[1], (*[20]byte)(&t.Address)); err != nil {
				return err
			}
			return s.print(cmd.Context(), a, t, func(w io.Writer, r *pb.Receipt) {
				row(w, "account", id)
				row(w, "L1 address", addressText(t.Address))
				row(w, "batch", r.GetBatch())
			})
		},
	}
	s.add(c)
	return c
}
