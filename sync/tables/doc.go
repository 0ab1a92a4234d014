// Package tables writes history as tables for databases and spreadsheets: Parquet, CSV, and one file of JSON lines.
//
//	w, err := tables.Open(export, firstBatch, nil)
//	w.Transition(&header, timeMs, &transition, &receipt, store)
//	ends, err := w.Close()
//	err = export.WriteState(tables.Closing, view)
//
// The package's example runs this. The manual's page on history lists the tables and their columns.
//
// # Parts
//
// The tables of events grow in parts, so that an export can continue. In Parquet a table is a directory with one file
// for each part. A CSV file grows in place, because a spreadsheet opens one file. [Open] first removes what an earlier
// run has written of its part and of later ones, for which it needs the [Ends] of the part before.
//
// # Amounts
//
// An amount is in whole units of its asset, as a decimal number with 18 digits after the point and 20 before it. That
// holds every 64-bit amount of every asset exactly, and lets one column have amounts of several assets.
//
// # Adding a table or a column
//
// Declare its columns next to the function that writes its rows, in the same order, and describe it in the manual.
// A row with too few values, or with one of another kind, panics in the first test that writes it.
package tables
