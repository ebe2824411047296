package config

// LimitsFrom returns the limits that the variables GitOps__Limits__… of environ ("NAME=value") set, for commands that
// read a repository as a node does. Other settings are not looked at.
func LimitsFrom(environ []string) (Limits, error) {
	root := &node{kind: object}
	overlay(root, environ, []string{"GitOps"})
	var limits Limits
	t := &table{pass: &pass{sources: map[string]string{}}, node: root}
	t.section("GitOps", func(g *table) {
		g.strict = true
		g.section("Limits", limits.describe)
		g.strict = false
	})
	return limits, t.pass.problems.orNil()
}
