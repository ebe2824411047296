package policy

import (
	"cmp"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// key declares one key of a policy. All fields are required.
type key struct {
	name string
	// read returns the function that reads the key's value into an override.
	read func(*Override) func(field)
	// apply sets the value of the override in a policy.
	apply func(*Override, *Policy)
	// write returns the canonical form, which encoding/json encodes; nil leaves the key out.
	write func(*Policy) any
	// weakens reports whether next relaxes the key, or changes it in a way that cannot be ranked.
	weakens func(current, next *Policy) bool
	// keep stores in result the value that a manual rollback from current to target keeps (I24).
	keep func(result, current, target *Policy)
}

const blackoutsKey = "blackouts"

// keys returns all keys, in their order in the canonical form. The order must never change, because equal policies
// would then have other digests. A new key goes to the end, and is left out if it has its default.
func keys() []key {
	return []key{
		ranked("requiresApproval", field.boolean, leaves(true),
			func(o *Override) **bool { return &o.RequiresApproval },
			func(p *Policy) *bool { return &p.RequiresApproval }),
		ranked("minimumApprovers", approvers, falls,
			func(o *Override) **int { return &o.MinimumApprovers },
			func(p *Policy) *int { return &p.MinimumApprovers }),
		ranked("forbidAuthorApproval", field.boolean, leaves(true),
			func(o *Override) **bool { return &o.ForbidAuthorApproval },
			func(p *Policy) *bool { return &p.ForbidAuthorApproval }),
		timeout("approvalTimeout", approvalTimeout,
			func(o *Override) **time.Duration { return &o.ApprovalTimeout },
			func(p *Policy) *time.Duration { return &p.ApprovalTimeout }),
		key{
			name: "allowedDays", read: func(o *Override) func(field) { return func(f field) { o.AllowedDays = days(f) } },
			apply: func(o *Override, p *Policy) {
				if o.AllowedDays != nil {
					p.Window.Days = o.AllowedDays
				}
			},
			write: func(p *Policy) any { return canonicalDays(p.Window) },
		}.ofWindow(opensMoreDays),
		key{
			name: "allowedHours", read: func(o *Override) func(field) { return into(&o.AllowedHours, hours) },
			apply: func(o *Override, p *Policy) {
				if o.AllowedHours != nil {
					p.Window.Start = o.AllowedHours.Start
					p.Window.End = o.AllowedHours.End
				}
			},
			write: func(p *Policy) any { return canonicalHours(p.Window) },
		}.ofWindow(opensMoreHours),
		single("timeZone", timeZone,
			func(o *Override) **string { return &o.TimeZone },
			func(p *Policy) *string { return &p.Window.TimeZone }).
			as(func(p *Policy) any { return cmp.Or(p.Window.TimeZone, "UTC") }).
			ofWindow(changesZone),
		ranked("autoRollback", field.boolean, leaves(true),
			func(o *Override) **bool { return &o.AutoRollback },
			func(p *Policy) *bool { return &p.AutoRollback }),
		ranked("rollbackRequiresApproval", field.boolean, leaves(true),
			func(o *Override) **bool { return &o.RollbackRequiresApproval },
			func(p *Policy) *bool { return &p.RollbackRequiresApproval }),
		ranked("afterRollback", words(Approve, Auto), leaves(Approve),
			func(o *Override) **string { return &o.AfterRollback },
			func(p *Policy) *string { return &p.AfterRollback }),
		ranked("forcePush", words(Approve, Allow), leaves(Approve),
			func(o *Override) **string { return &o.ForcePush },
			func(p *Policy) *string { return &p.ForcePush }),
		ranked("minimumRiskLevelForApproval", riskLevel, rises,
			func(o *Override) **model.Risk { return &o.MinimumRiskLevelForApproval },
			func(p *Policy) *model.Risk { return &p.MinimumRiskLevelForApproval }),
		timeout("healthCheckTimeout", stepTimeout,
			func(o *Override) **time.Duration { return &o.HealthCheckTimeout },
			func(p *Policy) *time.Duration { return &p.HealthCheckTimeout }),
		timeout("stagingTimeout", stepTimeout,
			func(o *Override) **time.Duration { return &o.StagingTimeout },
			func(p *Policy) *time.Duration { return &p.StagingTimeout }),
		key{
			name: blackoutsKey, read: func(*Override) func(field) { return nil }, // the function environment reads them last
			apply: func(o *Override, p *Policy) {
				if o.Blackouts != nil {
					p.Window.Blackouts = o.Blackouts
				}
			},
			write: func(p *Policy) any { return canonicalBlackouts(p.Window) },
		}.ofWindow(dropsBlackout),
		control("after", gate, weakensGate, stricterGate,
			func(o *Override) **Gate { return &o.After },
			func(p *Policy) *Gate { return &p.After }).
			as(func(p *Policy) any { return canonicalGate(p.After) }),
		single("removedFeaturesRisk", removedFeatures,
			func(o *Override) **RemovedFeatures { return &o.RemovedFeaturesRisk },
			func(p *Policy) *RemovedFeatures { return &p.RemovedFeaturesRisk }).
			as(func(p *Policy) any { return canonicalRemovedFeatures(p.lossRule()) }).
			guardedBy(weakensLossRule, keepLossRule),
		control("feeds", feedList, addsFeeds, commonFeeds,
			func(o *Override) **string { return &o.Feeds },
			func(p *Policy) *string { return &p.Feeds }).
			as(func(p *Policy) any { return canonicalFeeds(p.Feeds) }),
	}
}

// single returns a key with one value, which the canonical form has unchanged. The caller adds weakens and keep.
func single[T any](name string, read func(field) (T, bool), from func(*Override) **T, to func(*Policy) *T) key {
	return key{
		name: name,
		read: func(o *Override) func(field) { return into(from(o), read) },
		apply: func(o *Override, p *Policy) {
			if given := *from(o); given != nil {
				*to(p) = *given
			}
		},
		write: func(p *Policy) any { return *to(p) },
	}
}

// control returns a key with one value. A rollback keeps the value that stricter returns.
func control[T any](
	name string, read func(field) (T, bool), weakens func(current, next T) bool, stricter func(current, target T) T,
	from func(*Override) **T, to func(*Policy) *T,
) key {
	k := single(name, read, from, to)
	k.weakens = func(current, next *Policy) bool { return weakens(*to(current), *to(next)) }
	k.keep = func(result, current, target *Policy) { *to(result) = stricter(*to(current), *to(target)) }
	return k
}

// ranked returns a control whose values are ordered. A rollback takes the target's value unless that is weaker.
func ranked[T any](
	name string, read func(field) (T, bool), weakens func(current, next T) bool,
	from func(*Override) **T, to func(*Policy) *T,
) key {
	stricter := func(current, target T) T {
		if weakens(current, target) {
			return current
		}
		return target
	}
	return control(name, read, weakens, stricter, from, to)
}

// timeout returns a key with a duration. No value is weaker, because none lets a change pass that another would stop.
func timeout(
	name string, read func(field) (time.Duration, bool),
	from func(*Override) **time.Duration, to func(*Policy) *time.Duration,
) key {
	never := func(_, _ time.Duration) bool { return false }
	return ranked(name, read, never, from, to).as(func(p *Policy) any { return duration.Format(*to(p)) })
}

// ofWindow makes the key a part of the deployment window. The parts depend on each other, so a rollback merges the
// windows as a whole.
func (k key) ofWindow(weakens func(current, next Window) bool) key {
	k.weakens = func(current, next *Policy) bool { return weakens(current.Window, next.Window) }
	k.keep = func(result, current, target *Policy) { result.Window = stricterWindow(current.Window, target.Window) }
	return k
}

// guardedBy returns the key with its own functions weakens and keep.
func (k key) guardedBy(weakens func(current, next *Policy) bool, keep func(result, current, target *Policy)) key {
	k.weakens = weakens
	k.keep = keep
	return k
}

// as returns the key with another canonical form.
func (k key) as(write func(*Policy) any) key {
	k.write = write
	return k
}

func words(known ...string) func(field) (string, bool) {
	return func(f field) (string, bool) { return f.word(known...) }
}
