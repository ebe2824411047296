package connection

// PreferTrailer is the gRPC trailer in which a node names the host:port of another one that would answer sooner.
const PreferTrailer = "honua-prefer"
