// Package production says what a cluster on a real chain needs. `holdfast init`, `holdfast contract deploy` and the
// first leader of a new history refuse what breaks one of its rules, and `holdfast doctor` lists it.
//
//	deployment, err := production.Read(ctx, client, cfg)
//	for _, lack := range deployment.Lacks() {
//		fmt.Println(lack.Key, lack.Found, lack.Remedy)
//	}
//
// # Adding a rule
//
// Add a row to one of the tables in rules.go, a case to TestRules, and a line to deploy/manual/operate/production.md.
// If the rule needs a new fact, add a field to [Deployment], and set it in [Read] and [Planned].
package production
