package main

import (
	"encoding/hex"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newAsset(a *app) *cobra.Command {
	return group("asset", "Register an asset with the cluster", newAssetRegister(a))
}

func newAssetRegister(a *app) *cobra.Command {
	var asset uint32
	var text string
	var decimals uint8
	var s submission
	c := &cobra.Command{
		Use: "register", Short: "Register an asset and its L1 token, for good", Args: noArgs,
		Long: `Register makes an L1 token known to the cluster as an asset. --decimals is the number of
digits of one whole unit, at most the token's. For deposits and withdrawals the contract
must list the asset too (` + "`holdfast contract list-token`" + `).`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case asset == 0:
				return usage("--asset must be the new asset's id, above 0")
			case text == "":
				return usage("--token must be eth or the token's address")
			case !cmd.Flags().Changed("decimals"):
				return usage("--decimals must be the digits of one whole unit: 9 for ether with units of a gwei")
			}
			token, err := tokenFlag(text)
			if err != nil {
				return err
			}
			s.what = "asset " + strconv.FormatUint(uint64(asset), 10)
			t := command.Transition{Kind: command.RegisterAsset, Asset: asset, Decimals: decimals, Address: token}
			return s.run(cmd.Context(), a, t, func(*pb.Receipt) error {
				doc := map[string]any{"asset": asset, "token": hex.EncodeToString(token[:]), "decimals": decimals}
				return a.print(doc, func(w io.Writer) {
					row(w, "asset", asset)
					row(w, "token", tokenText(token))
					row(w, "decimals", decimals)
					row(w, "then", "for deposits, list it with `holdfast contract list-token`")
				})
			})
		},
	}
	s.add(c)
	c.Flags().Uint32Var(&asset, "asset", 0, "the asset's id")
	c.Flags().StringVar(&text, "token", "", "the token's address, or eth")
	c.Flags().Uint8Var(&decimals, "decimals", 0, "digits of one whole unit")
	return c
}
