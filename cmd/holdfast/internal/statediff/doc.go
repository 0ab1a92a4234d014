// Package statediff names the records in which a trading core's state differs from Holdfast's.
//
//	var c statediff.Comparison
//	c.Add(statediff.Core, record) // for each record of the core's book
//	c.AddPage(page)               // for each page of Holdfast's snapshot
//	differences, skipped := c.Result(catalog)
//
// # Duties of the caller
//
//   - Add the orders of one market, side and price in the order in which they trade.
//   - Expect memory in proportion to the larger state, about 200 bytes for each record.
//
// An order is identified as in the checksum: by market, side, price, account and client id. Orders that agree in all five
// count as one, with the sum of their sizes. Unlike the checksum, the comparison also finds a wrong place in a queue, and
// wrong assets, markets and accounts.
package statediff
