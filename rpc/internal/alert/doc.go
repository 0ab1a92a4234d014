// Package alert decides which alerts fire. `holdfast cluster top` and the console show its results, and compute none
// themselves.
//
//	firing := alert.Evaluate(&alert.Facts{Status: status, Members: members, Layers: layers, Consistency: verdicts})
//	return &pb.ListAlertsResponse{Alerts: firing}, nil
//
// The package's example runs this. Each alert has the name, the thresholds and the runbook of a Prometheus rule in
// deploy/prometheus, and fires without the rule's delay.
//
// # Why it is safe
//
// [Evaluate] is a function of its argument alone: it has no state, reads no clock and calls nobody. So it cannot block
// a replica, and works as well without a leader. A fact that is nil fires no alert, so a server that has no Raft leaves
// Members out and reports nothing about leaders or quorums. The caller must therefore fail if it cannot read a fact
// that it should have: an empty list must mean that all is well.
//
// # Adding an alert
//
//  1. Add the Prometheus rule and its test in deploy/prometheus, the runbook in deploy/manual/runbooks, and the fault
//     that fires it in jepsen/process/incidents_test.go. To share a runbook, add the alert to its title, as in
//     HoldfastDiskFull.md. Name the alert in the table of deploy/manual/repair/README.md.
//  2. Add a row to [rules], and its function. Compare numbers through a [threshold], and list it in the row. If the
//     rule needs the history of a metric, list it in prometheus_test.go instead. TestRulesMatchPrometheus fails until
//     one of the two is done, and whenever a threshold differs.
//  3. If the function needs a new fact, add a field to [Facts], and set it in ListAlerts of package server.
//  4. Add a case that fires, and one that just does not, to TestEvaluate.
//  5. Give it a title in rpc/console/src/alerts.tsx.
package alert
