// Package policy parses and evaluates deployment policies, which say when a deployment may start and who has to approve
// it. It reads them strictly from .gitops/deployment-policy.yaml. It has no clock: callers pass the time.
//
// # Precedence
//
// Resolve takes the entry for an environment in the policy file, or else the one in the node's settings. The two are
// never mixed. Missing keys have the defaults of the environment.
package policy
