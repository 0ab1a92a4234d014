// Package console is the web page that every replica serves at its HTTP address: batches on their way to L1, replicas,
// halts and alerts, markets and accounts. The page changes nothing; for a change it shows the command.
//
//	mux := http.NewServeMux()
//	mux.Handle("GET /", console.Handler())
//
// The package's example runs this. deploy/manual/operate/console.md describes the views.
//
// # Duties of the caller
//
//   - Serve package web at the same address. The page asks the replica that serves it for all its data.
//   - Decide who may load the page: [Handler] serves every request. The page holds no secrets, and the API checks each of
//     its calls.
//
// # How the page is made
//
// The source is TypeScript with Preact, under src/, and uses the client in rpc/typescript. `make generate` builds it
// into dist/, which is committed, so that building the program needs no Node. The page loads nothing from other hosts.
// It asks an L1 endpoint of its user's choice to check a balance, and, once its own replica is gone, the other replicas
// whether they are up. Answers go into the document as text; the Content-Security-Policy forbids everything else.
//
// `go generate ./rpc/console` builds only this page. `make test-web` tests it in Chromium, and writes screenshots of
// each view and fault to bin/web/screenshots.
package console

//go:generate npm install --prefix .. --silent --no-save --no-audit
//go:generate npm run --prefix .. --silent generate
//go:generate node build.mjs
