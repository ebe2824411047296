// Package checks renders the Helm chart and the Kustomize overlays of Honua, and checks the objects. They must match the
// types of the Kubernetes API, without unknown fields, and their references must lead to existing objects. It also generates
// the Kustomize base and components from the chart.
//
// The tests need helm on the PATH. make test-kubernetes builds it.
package checks
