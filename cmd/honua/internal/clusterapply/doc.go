// Package clusterapply makes machines match a cluster directory, for `honua cluster apply`.
//
// A run has three phases. Fleet and the caller collect the Facts, NewPlan turns them into a Plan without side effects,
// and a Runner executes its steps. No step depends on the memory of an earlier run: the hosts show what is left to do,
// so an interrupted run is continued by planning again.
//
// The rules of the steps are elsewhere. On each host, package installer checks and replaces the files, and puts them back
// if the node does not start. The cluster's ok-to-stop and rolling restart decide when a node may stop and when it is back.
package clusterapply
