// Package gitopsv1 contains the generated Protobuf messages and gRPC stubs of the admin API. Together with api/client, it
// is the only package of this module that is meant for other programs.
//
// Pass a client from api/client to a constructor such as [NewDeploymentServiceClient], and calls fail over between the
// nodes. The messages of the Raft log and of snapshots, and the services that nodes call on each other, are defined here
// too, but only the server uses them.
package gitopsv1
