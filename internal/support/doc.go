// Package support collects the files of a support bundle, which help to find
// out what is wrong with a cluster. They have no secrets, and the size of each
// is limited.
//
// A file that cannot be collected is listed as a problem in the index of the [Archive].
//
// Secrets are removed twice: each node removes the secrets that it knows, and
// the command line removes its own. Both also remove texts that look like
// secrets; see [Scrubber].
package support
