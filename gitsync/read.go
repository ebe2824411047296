package gitsync

import (
	"io"
	"time"
)

// Request names what to read.
type Request struct {
	// Commit is the commit to read, 40 hexadecimal digits: what Head returned.
	Commit string
	// Deployed is the commit that is deployed now, or "" if none is.
	Deployed string
	// Environment is the folder below environments/.
	Environment string
	// Verification says which signatures are checked.
	Verification Verification
	// Stored are the hashes of data files that the caller has, with spaces between them: one text, because requests can be
	// compared. The contents of these files are left out.
	Stored string
	// Store takes the contents of data files. If it is nil, they are in the Result.
	Store DataStore `json:"-"`
	// Selector says which files are data. If it is nil, they are all files in the folders for data.
	Selector Selector `json:"-"`
	// DeployedData has Selection.Data of the deployed commit, one on each line.
	DeployedData string
	// Defer keeps the read short: data files that Store lacks are left out if they are large or have to be downloaded. See
	// Result.Deferred.
	Defer bool
	// Fetch are the Git ids of data files that are stored despite Defer, with spaces between them.
	Fetch string
	// Graph requests the recent history of the commit, which is returned in Result.Graph.
	Graph GraphRequest `json:",omitzero"`
	// Progress may be nil.
	Progress ProgressReporter `json:"-"`
	// Cache may be nil. If a Mirror uses it, the files of the Result are shared, and must not be changed.
	Cache *ReadCache `json:"-"`
}

// ProgressReporter is told how a read advances.
type ProgressReporter interface {
	// Fetched reports the bytes that have been downloaded, with a total of 0, and then those that are stored of each file.
	Fetched(done, total int64)
}

// Selector knows what the files of a configuration mean.
type Selector interface {
	// Select is called with no files first, and again as long as its Configuration matches more of them.
	Select(environment string, files []File) Selection
}

// Selection names files by clean paths from the root of the configuration, which may have * and **.
type Selection struct {
	// Configuration are the files that the Selector wants to see. They lie in the environment's folder or in the common
	// one, outside their folders for data.
	Configuration []string
	// Data are the data files. They may lie anywhere except in the folders of other environments.
	Data []string
}

// DataStore keeps data files under their SHA-256, in lower-case hexadecimal.
type DataStore interface {
	Has(sha256 string) bool
	// Put reads a file of a known size to its end. It must keep nothing if reading fails.
	Put(size int64, content io.Reader) (sha256 string, err error)
}

// Result has the files of one environment at one commit, and says how the commit follows the deployed one.
type Result struct {
	Commit CommitInfo
	// Files are the data files, and the files of environments/<environment>/ and environments/common/ outside their
	// folders for data, sorted by path.
	Files []File
	// Deferred are the Git ids of the data files that Request.Defer left out of Files. Unless there are none, the Result
	// must not be deployed.
	Deferred []string
	// Unread are up to 1,000 files that lie where data files were looked for, to suggest one for a misspelt path.
	Unread []string
	// Policy is the content of .gitops/deployment-policy.yaml; nil if there is none.
	Policy []byte
	// NoEnvironment is set if the commit was read completely, and the environment's folder does not exist or has no
	// file. An unreadable folder is an error instead.
	NoEnvironment bool
	// Environments are the folders below environments/ except common, sorted; nil if there are more than 10,000.
	Environments []string
	// ChangedFiles counts the files that differ between Deployed and Commit in the whole
	// repository; all files of the commit if there is nothing to compare with.
	ChangedFiles int
	// RelevantFiles counts those of them in the environment's folder, in common, or the policy file, and the data
	// files elsewhere that change, or begin or cease to be named.
	RelevantFiles int
	// Relation says how Commit follows Deployed.
	Relation Relation
	// RewrittenAway are the commits, newest first and at most 50, that lead to Deployed but not
	// to Commit. Empty if Deployed is not in the repository any more.
	RewrittenAway []CommitInfo
	// Commits are those since Deployed that change the environment, newest first and at most 50. Empty if nothing was
	// deployed.
	Commits []CommitInfo
	// Contributors are the people of every commit since Deployed (of the whole history if
	// Relation is New), each role once per address, in order of first appearance, newest commit first.
	Contributors []Contributor
	// ContributorsUnknown is set if the list is incomplete, because there are too many contributors or commits. Whoever
	// needs all contributors must not use it then.
	ContributorsUnknown bool
	// Contributions are the Contributors to the commits since Deployed that change what the environment is made of: its
	// folder, environments/common/, .gitops/ or its data files. A merge counts unless each of these files comes from the
	// only side that changed it.
	Contributions []Contribution
	// ContributionsUnknown is to Contributions what ContributorsUnknown is to Contributors.
	ContributionsUnknown bool
	// Truncated is set if any number or list here is a lower bound: ContributorsUnknown, or there
	// are more changed files than can be counted.
	Truncated bool
	// Signature is the result of the check of signatures.
	Signature Signature
	// Graph is the recent history of the commit. It is nil unless Request.Graph is set.
	Graph *Graph `json:",omitempty"`
}

// CommitInfo describes one commit. Texts are valid UTF-8, bounded in length,
// and free of control and direction characters.
type CommitInfo struct {
	SHA            string
	Author         string
	AuthorEmail    string
	Committer      string
	CommitterEmail string
	// Message is the whole message; its first line is the subject.
	Message string
	// Time is the committer's time in UTC, as the committer claims it.
	Time time.Time
}

// File is one file of the repository.
type File struct {
	// Path is relative to the root of the configuration, with forward slashes.
	Path    string
	Content []byte
	// SHA256 is the hash of the content, lower-case hexadecimal, and Size its length. They are set for data files.
	SHA256 string
	Size   int64
}

// Relation says how a commit follows the deployed one.
type Relation string

const (
	// New means: nothing was deployed before.
	New Relation = "new"
	// Same means: it is the deployed commit.
	Same Relation = "same"
	// FastForward means: the deployed commit is an ancestor.
	FastForward Relation = "fast-forward"
	// Rewritten means: the deployed commit is missing or is no ancestor.
	Rewritten Relation = "rewritten"
)

// Contributor is a person who contributed to a commit.
type Contributor struct {
	Name  string
	Email string
	Role  Role
}

// Contribution is a person who contributed to a change of an environment, with the newest commit that says so.
type Contribution struct {
	Contributor
	Commit string
}

// Role says how a person contributed to a commit.
type Role string

const (
	// Author wrote the change.
	Author Role = "author"
	// Committer put it into the repository.
	Committer Role = "committer"
	// CoAuthor is named by a Co-authored-by line of the message.
	CoAuthor Role = "co-author"
	// Signer signed a commit; known only where signatures are checked.
	Signer Role = "signer"
)
