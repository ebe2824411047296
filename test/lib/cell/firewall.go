//go:build linux

package cell

import (
	"context"
	"fmt"
	"strings"
)

// Packets selects packets to drop. The zero value selects all.
type Packets struct {
	// Port selects those to one TCP or UDP port.
	Port int
	// LargerThan selects those of more than so many bytes.
	LargerThan int
	// Percent selects a random share of them.
	Percent int
	// Reset selects TCP, and responds as a closed port does.
	Reset bool
}

// Rule drops packets from one host to another.
type Rule struct {
	From, To int
	Packets
}

// Into returns the rules for the packets that a host receives from peers.
func (p Packets) Into(host int, peers ...int) (rules []Rule) {
	for _, peer := range peers {
		rules = append(rules, Rule{From: peer, To: host, Packets: p})
	}
	return rules
}

// OutOf returns the rules for the packets that a host sends to peers.
func (p Packets) OutOf(host int, peers ...int) (rules []Rule) {
	for _, peer := range peers {
		rules = append(rules, Rule{From: host, To: peer, Packets: p})
	}
	return rules
}

// Between returns the rules for both directions.
func (p Packets) Between(host int, peers ...int) []Rule {
	return append(p.Into(host, peers...), p.OutOf(host, peers...)...)
}

// nft returns the rule as a line for the receiver's input chain.
func (r Rule) nft() string {
	match := "ip saddr " + Host(r.From)
	if r.Port > 0 {
		match += fmt.Sprintf(" meta l4proto { tcp, udp } th dport %d", r.Port)
	}
	if r.LargerThan > 0 {
		match += fmt.Sprintf(" meta length > %d", r.LargerThan)
	}
	if r.Percent > 0 {
		match += fmt.Sprintf(" numgen random mod 100 < %d", r.Percent)
	}
	if r.Reset {
		return match + " meta l4proto tcp reject with tcp reset\n"
	}
	return match + " drop\n"
}

// filterScript replaces a host's rules atomically. They apply at the receiver, because a sender's kernel would report
// each drop to its socket, which no real network does.
const filterScript = `add table inet chaos
delete table inet chaos
table inet chaos {
	chain in {
		type filter hook input priority 0; policy accept;
		%s
	}
}
`

// Drop replaces the rules of all hosts.
func (n *Network) Drop(ctx context.Context, rules []Rule) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, host := range n.hosts() {
		var filter strings.Builder
		for _, rule := range rules {
			if rule.To == host {
				filter.WriteString(rule.nft())
			}
		}
		if filter.String() == n.filters[host] {
			continue
		}
		command := []string{"nft", "-f", "-"}
		if host != Hub {
			command = append([]string{"ip", "netns", "exec", name(host)}, command...)
		}
		if err := run(ctx, fmt.Sprintf(filterScript, filter.String()), command[0], command[1:]...); err != nil {
			return err
		}
		n.filters[host] = filter.String()
	}
	return nil
}
