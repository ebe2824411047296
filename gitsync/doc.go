// Package gitsync reads the configuration repository: where a branch stands
// ([Mirror.Head]), and what one environment holds at a commit, together with
// the history since the commit that is deployed ([Mirror.Read]).
//
// A repository is input that others can write to, so nothing of it is trusted:
//
//   - A poll requests one branch head only. It is parsed here, in the calling
//     process, within a fixed number of bytes; garbage is an error and never
//     looks like an empty repository.
//   - Everything else, fetching, unpacking and walking, happens in a short-lived
//     child process of the same binary ([WorkerMain]) with a limit on memory and
//     on time, and budgets for files, sizes and tree entries.
//   - Every object that is read is hashed and compared with its name. A missing or
//     damaged object is fatal: the mirror is thrown away and cloned into a fresh
//     directory. It is never mistaken for a file that was deleted.
//   - Inside an environment's folders only plainly named regular files are accepted.
//
// A local repository (file://) is read in place: its head from the ref files, its
// objects from its own object store. Every other repository is mirrored: a bare
// clone of a single branch, kept under [Config.MirrorDir], disposable at any time. It has
// all commits and folders. Where the server has filters, it gets only the files that are
// read; old versions of large files are pruned in any case.
//
// A [Selector] says which files are data. They stream from the child into a [DataStore],
// and are not read again while it has them.
//
// A file lock lets one process at a time change a mirror. A read holds it while it fetches
// commits and opens the packs. It downloads and stores files without the lock, so that a
// large file delays no other read. Polls need no lock.
//
// Each part has a package of its own below internal/: protocol talks to servers, repository reads and writes refs, packs
// and objects, and signature verifies who signed a commit.
//
// Errors carry a code ([Code]) and a kind ([KindOf]) that says what the caller should do: try again later, record the
// commit as bad, or alert an operator.
//
// # Why go-git alone is not enough
//
// go-git supplies the types of objects, scans and encodes packs, and creates and opens a user's own repository. Fetching,
// and indexing and reading packs, are done here, for these reasons:
//
//   - go-git needs memory for each whole object, and has no limit. A pack of a megabyte can unpack to a gigabyte, and
//     data files are legitimately that large. Here objects are streamed, within fixed limits.
//   - It has no partial clones, so every fetch would download the data files of all environments, in all their versions.
//   - It lacks version 2 of the protocol, so every poll would list all refs of the repository instead of one.
//   - It can mistake damage for deletion (I17): a garbled list of refs reads as an empty repository, and its iterator
//     over files ends without an error at a missing subtree.
//   - It runs the git binary for file:// URLs, and a node does not require one.
//
// # The life of a mirror
//
// A node clones the repository when it first becomes the leader, and prunes old versions of large files from its clone.
// It clones again, and logs the reason:
//
//   - after 200 fetches
//   - when the clone reaches MaxMirrorBytes
//   - without partial clones, when a force push brings back a file version that it has pruned
//
// # Limits of the child
//
// The child is killed if it uses more than three quarters of GitOps.Limits.FetchMemoryBytes, unpacks less than 1 MiB
// within GitOps.Limits.FetchTimeout, or runs for 30 times that timeout. The defaults are enough for five million
// objects.
package gitsync
