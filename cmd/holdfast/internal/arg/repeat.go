package arg

import "github.com/spf13/pflag"

// AddAllowRepeat adds --allow-repeat to a command that moves money.
func AddAllowRepeat(flags *pflag.FlagSet, allow *bool) {
	flags.BoolVar(allow, "allow-repeat", false, "send even if an earlier run of unknown outcome may have done the same")
}
