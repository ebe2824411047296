package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Nodes report in words, once for each environment and layer. These patterns find the causes in what every release writes.
var (
	behindNotice = regexp.MustCompile(`^serves (?:nothing of (\S+) yet|activation \d+ of (\S+), the newest is \d+)$`)
	faultBorder  = regexp.MustCompile(`; (layer |data: )`)
	layerFault   = regexp.MustCompile(`(?s)^layer (.+?): (?:data source "[^"]*": )?(.*)$`)
	moreFaults   = regexp.MustCompile(`; and \d+ more$`)
)

// cause is one thing that is wrong, and everything that it affects.
type cause struct {
	text                        string
	nodes, environments, layers []string
	// partial means that a node named only some of its layers.
	partial bool
}

// causes keeps the order in which they were first seen.
type causes []*cause

func (cs *causes) add(text, node, environment, layer string) *cause {
	at := slices.IndexFunc(*cs, func(c *cause) bool { return c.text == text })
	if at < 0 {
		at, *cs = len(*cs), append(*cs, &cause{text: text})
	}
	c := (*cs)[at]
	c.nodes, c.environments, c.layers = appendNew(c.nodes, node), appendNew(c.environments, environment), appendNew(c.layers, layer)
	return c
}

func appendNew(list []string, name string) []string {
	if name == "" || slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

// addFaults adds what a node says of one environment, such as "layer a: why; layer b: why; and 2 more".
func (cs *causes) addFaults(message, node, environment string) {
	named := moreFaults.ReplaceAllString(message, "")
	for fault := range strings.SplitSeq(faultBorder.ReplaceAllString(named, "\x00$1"), "\x00") {
		layer := ""
		if parts := layerFault.FindStringSubmatch(fault); parts != nil {
			layer, fault = parts[1], parts[2]
		}
		c := cs.add(fault, node, environment, layer)
		c.partial = c.partial || named != message
	}
}

// nodesAttention returns one line for each cause that nodes report: nodes that are down first, then other trouble of nodes,
// then that of their data. explained has the environments that these lines are about.
func nodesAttention(o overview) (lines []string, explained map[string]bool) {
	known := map[string]bool{}
	for _, e := range o.Environments {
		known[e.Name] = true
	}
	explained = map[string]bool{}
	var down, own, behind, data, warnings causes
	for _, server := range o.Cluster.Servers {
		for _, notice := range server.Notices {
			environment, message, _ := strings.Cut(notice, ": ")
			late := behindNotice.FindStringSubmatch(notice)
			switch {
			case late != nil:
				explained[late[1]+late[2]] = true
				behind.add(server.ID, server.ID, late[1]+late[2], "")
			case known[environment]:
				explained[environment] = true
				data.addFaults(message, server.ID, environment)
			case strings.HasPrefix(notice, "did not answer"):
				down.add(notice, server.ID, "", "")
			default:
				own.add(notice, server.ID, "", "")
			}
		}
		if !server.Healthy && len(server.Notices) == 0 {
			down.add("is not healthy: look at its log messages, or ask it: honua health gitops --http-address "+server.HTTPAddress, server.ID, "", "")
		}
		for _, warning := range server.Warnings {
			warnings.add(warning, server.ID, "", "")
		}
	}
	for _, c := range behind {
		c.text = fmt.Sprintf("does not serve the active version of %s yet; if that lasts: honua environment drift %s", enumerate(c.environments, "environments"), c.environments[0])
	}
	for _, c := range slices.Concat(down, own, behind, warnings) {
		lines = append(lines, strings.Join(c.nodes, ", ")+": "+c.text)
	}
	for _, c := range data {
		lines = append(lines, c.dataLine())
	}
	return lines, explained
}

func (c *cause) dataLine() string {
	where := "on " + strings.Join(c.nodes, ", ")
	if len(c.layers) > 0 {
		where += ", in " + enumerate(c.layers, "layers")
		if c.partial {
			where += " among others"
		}
	}
	remedy := "correct the data source, or commit a layer that fits it"
	switch {
	case strings.Contains(c.text, "Database connection failure"):
		remedy = "start the database, or check its address and password: the nodes connect again by themselves"
	case strings.HasPrefix(c.text, "data: "):
		remedy = "put the same file on all nodes"
	case len(c.layers) == 0:
		remedy = "look at the log messages there"
	}
	return fmt.Sprintf("%s: Degraded %s: %s; %s; details: honua environment drift %s",
		enumerate(c.environments, "environments"), where, strings.TrimPrefix(c.text, "data: "), remedy, c.environments[0])
}

// enumerate writes "a, b and c", and only counts the last ones of a long list.
func enumerate(names []string, plural string) string {
	const limit = 5
	if more := len(names) - limit; more > 1 {
		names = append(names[:limit:limit], fmt.Sprintf("%d more %s", more, plural))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
