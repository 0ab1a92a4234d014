package config

// A fee cap may have a fraction of a gwei. Its field holds the whole gwei, and L1.Exact the exact value.

import (
	"fmt"
	"math/big"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

const weiPerGwei = 1_000_000_000

// Gwei is an exact amount: whole gwei, and wei below one gwei.
type Gwei struct{ Whole, Wei uint64 }

// String returns the amount as a decimal number.
func (g Gwei) String() string {
	return fmt.Sprint(g.Whole) + server.FractionText(g.Wei)
}

// MarshalYAML writes the amount as a number.
func (g Gwei) MarshalYAML() ([]byte, error) { return []byte(g.String()), nil }

func (g Gwei) inWei() *big.Int {
	n := new(big.Int).SetUint64(g.Whole)
	return n.Add(n.Mul(n, big.NewInt(weiPerGwei)), new(big.Int).SetUint64(g.Wei))
}

// feeCap is the field of a fee cap, and the value with a fraction that was last read into it.
type feeCap struct {
	field *uint64
	read  *Gwei
}

// value ignores the fraction if a program has changed the field since it was read.
func (f feeCap) value() Gwei {
	if f.read.Whole == *f.field {
		return *f.read
	}
	return Gwei{Whole: *f.field}
}

// feeCaps returns the fee caps by their keys.
func (l *L1) feeCaps() map[string]feeCap {
	return map[string]feeCap{
		cursor.SettingMaxFee.Key():     {&l.MaxFeeGwei, &l.Exact.Fee},
		cursor.SettingMaxTip.Key():     {&l.MaxTipGwei, &l.Exact.Tip},
		cursor.SettingMaxBlobFee.Key(): {&l.MaxBlobFeeGwei, &l.Exact.BlobFee},
	}
}

func (l *L1) capOf(s cursor.Setting) Gwei { return l.feeCaps()[s.Key()].value() }

// CapsInWei returns the exact caps on the fee, the tip and the blob fee. Their fields are rounded down to whole gwei.
func (l *L1) CapsInWei() (fee, tip, blobFee *big.Int) {
	return l.capOf(cursor.SettingMaxFee).inWei(), l.capOf(cursor.SettingMaxTip).inWei(),
		l.capOf(cursor.SettingMaxBlobFee).inWei()
}

// Fractions returns the exact text of each value that [Config.Settings] rounds down, by key.
func (c *Config) Fractions() map[string]string {
	out := map[string]string{}
	for key, f := range c.L1.feeCaps() {
		if g := f.value(); g.Wei > 0 {
			out[key] = g.String()
		}
	}
	return out
}

// set reads a number of gwei. It leaves whole numbers to setText, which knows all their forms.
func (f feeCap) set(key, text string) error {
	*f.read = Gwei{}
	digits := strings.TrimPrefix(strings.TrimSpace(text), "+")
	if strings.HasPrefix(digits, ".") {
		digits = "0" + digits
	}
	n := new(big.Rat)
	if decimal.MatchString(digits) {
		n.SetString(digits)
	}
	if n.IsInt() {
		return setText(reflect.ValueOf(f.field).Elem(), key, text)
	}
	if n.Mul(n, big.NewRat(weiPerGwei, 1)); !n.IsInt() {
		return wrongForm(text, "a whole number of wei: at most nine digits after the point")
	}
	whole, wei := new(big.Int).DivMod(n.Num(), big.NewInt(weiPerGwei), new(big.Int))
	if !whole.IsUint64() {
		return fmt.Errorf("is %s; must be 0 to %d", text, ^uint64(0))
	}
	*f.field, *f.read = whole.Uint64(), Gwei{whole.Uint64(), wei.Uint64()}
	return nil
}

// MarshalYAML writes the section with its exact fee caps.
func (l L1) MarshalYAML() (any, error) { //nolint:gocritic // the library finds the method only on a value
	v := reflect.ValueOf(&l).Elem()
	var out yaml.MapSlice
	for i, key := range keys(v) {
		out = append(out, yaml.MapItem{Key: key, Value: written(v, i)})
	}
	return out, nil
}

// written returns the value that a file has for field i of a section.
func written(section reflect.Value, i int) any {
	if l, ok := reflect.TypeAssert[L1](section); ok {
		if f, isCap := l.feeCaps()[join("l1", keys(section)[i])]; isCap && f.value().Wei > 0 {
			return f.value()
		}
	}
	return section.Field(i).Interface()
}
