// Package policy parses and evaluates deployment policies, which say when a deployment may start and who has to approve
// it. It reads them strictly from .gitops/deployment-policy.yaml. It has no clock: callers pass the time.
//
// # Precedence
//
// Resolve takes the entry for an environment in the policy file, or else the one in the node's settings. The two are
// never mixed. Missing keys have the defaults of the environment.
//
// # The policy after a manual rollback
//
// Each field has the stricter of the current value and that of the target:
//
//   - allowedDays, allowedHours: the days and hours that both allow.
//   - blackouts: those of the target, and the current ones that have not ended.
//   - after: the gate of either, with the longer healthyFor and only the feeds that both list.
//   - removedFeaturesRisk: the lower share and the higher risk. The default counts as the share of count-dropped.
//   - autoRollback: on, if it is on in either.
//   - the three timeouts: those of the target.
package policy
