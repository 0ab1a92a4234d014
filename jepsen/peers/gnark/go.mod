module github.com/holdfast-rollup/holdfast/jepsen/peers/gnark

go 1.27.5

require (
	github.com/consensys/gnark v0.14.0
	github.com/consensys/gnark-crypto v0.23.0
	github.com/holdfast-rollup/holdfast v0.0.0
)

require (
	github.com/bits-and-blooms/bitset v1.25.0 // indirect
	github.com/blang/semver/v4 v4.0.0 // indirect
	github.com/fxamacker/cbor/v2 v2.9.0 // indirect
	github.com/google/pprof v0.0.0-20250820193118-f64d9cf942d6 // indirect
	github.com/mattn/go-colorable v0.1.14 // indirect
	github.com/mattn/go-isatty v0.0.24 // indirect
	github.com/ronanh/intcomp v1.1.1 // indirect
	github.com/rs/zerolog v1.34.0 // indirect
	github.com/stretchr/testify v1.12.1 // indirect
	github.com/ulikunitz/xz v0.5.18 // indirect
	github.com/x448/float16 v0.8.4 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
)

replace github.com/holdfast-rollup/holdfast => ../../..

// gnark needs a package that later versions of its library lack.
replace github.com/consensys/gnark-crypto => github.com/consensys/gnark-crypto v0.19.0
