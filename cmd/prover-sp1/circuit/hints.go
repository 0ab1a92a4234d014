package main

// #include <stdint.h>
import "C"

import (
	"github.com/consensys/gnark-crypto/field/koalabear"
	"github.com/consensys/gnark-crypto/field/koalabear/extensions"
)

// SP1's library takes two functions from Rust. They only give hints, which the circuit checks.

//export koalabearinv
func koalabearinv(a C.uint32_t) C.uint32_t {
	x := koalabear.NewElement(uint64(a))
	return C.uint32_t(x.Inverse(&x).Uint64())
}

// koalabearextinv returns coefficient i of the inverse of a + bx + cx² + dx³, where x⁴ = 3.
//
//export koalabearextinv
func koalabearextinv(a, b, c, d, i C.uint32_t) C.uint32_t {
	var x extensions.E4 // a tower of two quadratic extensions, with v = x and u = x²
	coefficients := [...]*koalabear.Element{&x.B0.A0, &x.B1.A0, &x.B0.A1, &x.B1.A1}
	for n, value := range [...]C.uint32_t{a, b, c, d} {
		coefficients[n].SetUint64(uint64(value))
	}
	x.Inverse(&x)
	return C.uint32_t(coefficients[i].Uint64())
}
