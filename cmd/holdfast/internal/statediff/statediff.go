package statediff

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Source says whose state a record belongs to.
type Source int

// The two sources.
const (
	Core Source = iota
	Holdfast
)

// Difference is one record that differs. A value is empty if that state lacks the record.
type Difference struct {
	Kind     string `json:"kind"` // asset, market, account, balance, order or queue
	Record   string `json:"record"`
	Core     string `json:"core"`
	Holdfast string `json:"holdfast"`
}

// Comparison collects the records of both states. The zero value is empty.
type Comparison struct {
	settings map[setting]*[2]description // assets, markets and accounts
	balances map[balanceKey]*[2]uint64
	queues   map[level]*[2][]order
	inCore   map[command.Kind]bool
}

type setting struct {
	kind command.Kind
	id   uint64
}

// description writes a record with the symbols of a catalog. It is nil if a state lacks the record.
type description func(units.Catalog) string

func (d description) text(names units.Catalog) string {
	if d == nil {
		return ""
	}
	return d(names)
}

type balanceKey struct {
	account uint64
	asset   uint32
}

type level struct {
	market uint32
	side   command.Side
	price  uint64
}

type owner struct{ account, clientID uint64 }

func (o owner) String() string { return fmt.Sprintf("account %d client id %d", o.account, o.clientID) }

type order struct {
	owner
	size uint64
}

// optionalKinds are the kinds that a core need not keep, with their names in a book.
var optionalKinds = map[command.Kind]string{
	command.RegisterAsset: "asset", command.CreateMarket: "market",
	command.ImportAccount: "account", command.ImportBalance: "balance",
}

// entry returns the value of a key, and makes the map and the value if they do not exist.
func entry[K comparable, V any](m *map[K]*V, key K) *V {
	if *m == nil {
		*m = map[K]*V{}
	}
	v := (*m)[key]
	if v == nil {
		v = new(V)
		(*m)[key] = v
	}
	return v
}

// Add adds one record of a state. Balances of one account and asset add up, as they do when a book is imported.
func (c *Comparison) Add(from Source, r book.Record) {
	t := &r.Transition
	if from == Core {
		if c.inCore == nil {
			c.inCore = map[command.Kind]bool{}
		}
		c.inCore[t.Kind] = true
	}
	set := func(id uint64, d description) { entry(&c.settings, setting{t.Kind, id})[from] = d }
	switch t.Kind {
	case command.RegisterAsset:
		set(uint64(t.Asset), describeAsset(*t, r.Supply))
	case command.CreateMarket:
		set(uint64(t.Market), describeMarket(*t))
	case command.ImportAccount:
		address := t.Address
		set(t.Account, func(units.Catalog) string { return fmt.Sprintf("%#x", address[:]) })
	case command.ImportBalance:
		entry(&c.balances, balanceKey{t.Account, t.Asset})[from] += t.Amount
	case command.ImportOrder:
		queue := &entry(&c.queues, level{t.Market, t.Side, t.Price})[from]
		*queue = append(*queue, order{owner{t.Account, t.ClientID}, t.Size})
	default: // a book has no other kind
	}
}

func describeAsset(t command.Transition, supply uint64) description {
	return func(names units.Catalog) string {
		return fmt.Sprintf("decimals %d, token %#x, supply %s",
			t.Decimals, t.Address[:], names.Asset(t.Asset).Format(supply))
	}
}

func describeMarket(t command.Transition) description {
	return func(names units.Catalog) string {
		base, quote := names.Asset(t.Asset), names.Asset(t.Quote)
		return fmt.Sprintf("base %s, quote %s, tick %s, lot %s, fees %d and %d, %s",
			base, quote, quote.Format(t.Tick), base.Format(t.Lot), t.MakerFee, t.TakerFee, t.Status)
	}
}

// Result returns the differences, sorted by kind and record. Orders are always compared. Any other kind is compared only
// if the core has a record of it, because a core need not have a ledger; skipped names the kinds that were left out.
// The texts have symbols and whole units where the catalog has them.
func (c *Comparison) Result(names units.Catalog) (differences []Difference, skipped []string) {
	differences, skipped = []Difference{}, []string{} // lists in JSON, not null
	for _, kind := range slices.Sorted(maps.Keys(optionalKinds)) {
		if !c.inCore[kind] {
			skipped = append(skipped, optionalKinds[kind])
		}
	}
	for _, k := range differing(c.settings, descriptionsDiffer, compareSettings) {
		if v := c.settings[k]; c.inCore[k.kind] {
			differences = append(differences,
				Difference{optionalKinds[k.kind], fmt.Sprint(k.id), v[Core].text(names), v[Holdfast].text(names)})
		}
	}
	if c.inCore[command.ImportBalance] {
		for _, k := range differing(c.balances, amountsDiffer, compareBalances) {
			asset := names.Asset(k.asset)
			record := fmt.Sprintf("account %d asset %s", k.account, asset)
			differences = append(differences, amounts("balance", record, asset, c.balances[k]))
		}
	}
	unequal := func(q *[2][]order) bool { return !slices.Equal(q[Core], q[Holdfast]) }
	for _, l := range differing(c.queues, unequal, compareLevels) {
		differences = append(differences, compareQueues(names.Market(l.market), l, c.queues[l])...)
	}
	return differences, skipped
}

// compareQueues explains why the two queues of a price differ: by the orders whose sizes differ or, if there is none, by
// the first place that does.
func compareQueues(m units.Market, l level, queues *[2][]order) (differences []Difference) {
	place := fmt.Sprintf("market %s %s at %s", m, l.side, m.Quote.Format(l.price))
	var sizes map[owner]*[2]uint64
	for from, queue := range queues {
		for _, o := range queue {
			entry(&sizes, o.owner)[from] += o.size
		}
	}
	for _, o := range differing(sizes, amountsDiffer, compareOwners) {
		differences = append(differences, amounts("order", place+", "+o.String(), m.Base, sizes[o]))
	}
	if len(differences) > 0 {
		return differences
	}
	core, holdfast := queues[Core], queues[Holdfast]
	i := 0
	for i < min(len(core), len(holdfast)) && core[i] == holdfast[i] {
		i++
	}
	at := func(queue []order) string {
		if i == len(queue) {
			return ""
		}
		return fmt.Sprintf("%s size %s", queue[i].owner, m.Base.Format(queue[i].size))
	}
	return []Difference{{"queue", fmt.Sprintf("%s, place %d", place, i+1), at(core), at(holdfast)}}
}

// differing returns the sorted keys whose values differ.
func differing[K comparable, V any](m map[K]*V, differs func(*V) bool, compare func(a, b K) int) (keys []K) {
	for k, v := range m {
		if differs(v) {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, compare)
	return keys
}

func descriptionsDiffer(v *[2]description) bool {
	return v[Core].text(units.Catalog{}) != v[Holdfast].text(units.Catalog{})
}

func amountsDiffer(v *[2]uint64) bool { return v[Core] != v[Holdfast] }

// amounts returns a difference of two amounts. An amount of zero is the same as no record.
func amounts(kind, record string, asset units.Asset, v *[2]uint64) Difference {
	text := func(n uint64) string {
		if n == 0 {
			return ""
		}
		return asset.Format(n)
	}
	return Difference{kind, record, text(v[Core]), text(v[Holdfast])}
}

func compareSettings(a, b setting) int {
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.id, b.id))
}

func compareBalances(a, b balanceKey) int {
	return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.asset, b.asset))
}

func compareLevels(a, b level) int {
	return cmp.Or(cmp.Compare(a.market, b.market), cmp.Compare(a.side, b.side), cmp.Compare(a.price, b.price))
}

func compareOwners(a, b owner) int {
	return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.clientID, b.clientID))
}
