package connection

// PreferTrailer is the gRPC trailer in which a node names the host:port of another one that would answer sooner.
const PreferTrailer = "honua-prefer"

// FailFastHeader in a request says that the client has other nodes to try. A node that is cut off from the leader then
// refuses the call, instead of holding it until there is one.
const FailFastHeader = "honua-fail-fast"

// ReasonTrailer is the gRPC trailer that has the reason of an error, for clients that cannot decode its details.
const ReasonTrailer = "honua-reason"
