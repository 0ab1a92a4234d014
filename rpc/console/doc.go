// Package console is the web page that every replica serves at its HTTP address: batches on their way to L1, replicas,
// halts and alerts, markets and accounts. It only looks; where something would change, it shows the command.
//
// The page is written in TypeScript with Preact, under src/. What a browser gets is in dist/, which is built by
// `make generate` and committed, so that building the program needs no Node. The page asks the replica that serves it
// for everything, through the API as package web serves it, and loads nothing from elsewhere. Only to check a balance it
// asks an L1 endpoint that its user names. Answers go into the document as text; the
// Content-Security-Policy forbids everything else.
//
// Handler serves everybody: the program that mounts it decides who may load the page. The page holds no secrets, and the
// API decides about each of its calls.
package console

//go:generate npm ci --prefix .. --silent --omit=dev
//go:generate node build.mjs
