package ogc

import "github.com/honua-io/honua-gitops/api/admin"

// This check is in a test, so that the package does not depend on the admin API.
var _ partialReader = admin.Identity{}
