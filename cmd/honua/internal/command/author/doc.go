// Package author has the commands that work on a configuration repository without a cluster: init, layer, validate,
// plan and schema.
package author
